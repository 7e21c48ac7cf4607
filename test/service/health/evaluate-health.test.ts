import { expect, test } from '@jest/globals';
import { createTopology } from '../../../src/replication/placement/membership.ts';
import { evaluateHealth } from '../../../src/data/service/health/evaluate-health.ts';
import { keyspaceDefaults } from '../../../src/data/metadata/keyspaces/keyspace.ts';

const keyspace = (settings = {}) => ({
  ...keyspaceDefaults,
  tenant: 't',
  name: 'k',
  storageName: 'k',
  ...settings,
});
const member = (id) => ({ id, region: id.includes('-') ? id.split('-')[0] : undefined });
const down = { state: 'DOWN' };

function evaluate(ids, conditions = {}, { spares = [], move, ...input } = {}) {
  return evaluateHealth({
    topology: createTopology({ epoch: 1, members: ids.map(member), move }),
    replicas: [...ids, ...spares].map((id) => ({ ...member(id), state: 'UP', ...conditions[id] })),
    keyspaces: [keyspace()],
    systemKeyspaces: [keyspace({ allowsFewerReplicas: true })],
    ...input,
  });
}

const abc = ['a', 'b', 'c'];
const descriptions = ({ nextFailures }) => nextFailures.map(({ description }) => description);
const commands = ({ advice }) => advice.flatMap(({ command }) => command ?? []);

test('a healthy cluster needs no action', () => {
  const health = evaluate(abc, { d: down }, { spares: ['d'] });
  expect(health).toMatchObject({
    status: 'HEALTHY',
    headline: 'All 3 replicas are responding',
    summary: 'Every consistency level is available.',
    advice: [],
  });
  expect(descriptions(health)).toEqual([
    'If any replica stopped, reads and writes at ALL would fail.',
  ]);
});

test('one dead replica breaks ALL, and a spare is offered as its replacement', () => {
  const health = evaluate(abc, { b: down }, { spares: ['d'] });
  expect(health).toMatchObject({
    status: 'DEGRADED',
    headline: 'b is not responding',
    summary: 'Reads and writes at ALL fail. All other requests are served.',
  });
  expect(descriptions(health)).toEqual([
    'If another replica stopped, reads and writes at QUORUM and LINEARIZABLE, and reads at CAUSAL, would fail.',
  ]);
  expect(commands(health)).toEqual(['quorate topology plan --replace b=d --accept-loss']);
});

test('without a majority, the advice does not offer a topology change', () => {
  const health = evaluate(abc, { a: down, b: down });
  expect(health).toMatchObject({ status: 'UNAVAILABLE', headline: 'a and b are not responding' });
  expect(descriptions(health)).toEqual(['If c stopped, all reads and writes would fail.']);
  expect(commands(health)).toEqual(['quorate admit --accept-loss --config FILE']);
});

test('one keyspace with a single copy makes the loss of a replica an outage', () => {
  const keyspaces = [keyspace(), keyspace({ replicationFactor: 1 })];
  expect(evaluate(abc, { a: down }, { keyspaces })).toMatchObject({
    status: 'UNAVAILABLE',
    summary: 'All reads and writes fail for some keys.',
  });
});

test('the verdict names no tenant and no keyspace', () => {
  const names = { tenant: 'secret', name: 'secret', storageName: 'secret' };
  const keyspaces = [1, 3, 7].map((replicationFactor) => keyspace({ ...names, replicationFactor }));
  const health = evaluate(abc, { a: down }, { keyspaces });
  expect(health.status).toBe('UNAVAILABLE');
  expect(JSON.stringify(health)).not.toContain('secret');
});

test('a paused cluster serves reads only', () => {
  const paused = { writeBlock: 'paused' };
  const health = evaluate(abc, { a: paused, b: paused, c: paused });
  expect(health).toMatchObject({
    status: 'UNAVAILABLE',
    headline: 'All 3 replicas are paused',
    summary: 'All writes fail. All other requests are served.',
  });
  expect(commands(health)).toEqual(['quorate resume --config FILE']);
});

test('a joining replica counts only once requests use it', () => {
  const allAt = (stage) => {
    const move = { stage, members: [...abc, 'd'].map(member) };
    const { levels, headline } = evaluate(abc, { d: down }, { spares: ['d'], move });
    return [headline, levels.find(({ level }) => level === 'ALL').reads];
  };
  expect(allAt('FILL')).toEqual(['d is not responding', 'ALL_KEYS']);
  expect(allAt('JOINT')).toEqual(['d is not responding', 'SOME_KEYS']);
});

test("a member that is missing from the gateway's configuration makes its keys unavailable", () => {
  const replicas = ['a', 'b'].map((id) => ({ id, state: 'UP' }));
  const { headline, summary } = evaluate(abc, {}, { replicas });
  expect(headline).toBe("c is missing from this gateway's configuration");
  expect(summary).toMatch(/^All reads and writes fail\./);
});

const regional = (conditions) => {
  const regions = ['eu', 'us'].map((region) => ({ region, copies: 3 }));
  const ids = ['eu-1', 'eu-2', 'eu-3', 'us-1', 'us-2', 'us-3'];
  return evaluate(ids, conditions, {
    region: 'eu',
    keyspaces: [keyspace({ regions, replicationFactor: 6 })],
  });
};

test('replicas whose loss has the same effect are named by their region', () => {
  expect(descriptions(regional({ 'eu-1': down }))).toEqual([
    'If any replica in eu stopped, reads and writes at LOCAL_QUORUM and EACH_QUORUM would fail.',
  ]);
});

test('a silent region may only be cut off', () => {
  const { headline, advice } = regional({ 'us-1': down, 'us-2': down, 'us-3': down });
  expect(headline).toBe('Region us is not responding');
  expect(advice[0].text).toMatch(/^Check the network first/);
});
