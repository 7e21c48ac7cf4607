import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { runAction } from '../../../src/app/cli/client/action.ts';
import { UsageError } from '../../../src/app/cli/args.ts';
import { confirmRanges } from '../../../src/app/cli/admin/topology-confirmations.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { systemRandom } from '../../../src/base/runtime/random.ts';
import { runAt } from '../../support/command.ts';
import { startMemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { faults, startLossyGateway } from '../lossy-gateway.ts';

let assembled;
let edge;
let proxy;
beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  edge = await startMemoryEdge({ store: assembled.store });
  proxy = await startLossyGateway(edge);
});
afterEach(() => expect(proxy.pending.splice(0)).toEqual([]));
afterAll(async () => {
  proxy.close();
  await edge.close();
  await assembled.close();
});

const run = (line) => runAt(proxy, line.split(' '));
const runWith = (fault, line) => {
  proxy.intercept(fault);
  return run(line);
};
const respondWith = (data) => (_forward, response) => void response.end(JSON.stringify({ data }));

test.each([
  ['keyspace', 'lostResponse', '--max-siblings 5'],
  ['keyspace', 'lostRequest', '--max-siblings 5'],
  ['tenant', 'lostResponse', '--quota {"keys":5}'],
  ['tenant', 'lostRequest', '--quota {"keys":5}'],
])('%s create, update and drop succeed after the fault %s', async (command, fault, change) => {
  const name = fault.toLowerCase();
  for (const line of [`create ${name}`, `update ${name} ${change}`, `drop ${name}`]) {
    expect(await runWith(faults[fault], `${command} ${line}`)).toMatchObject({ code: 0 });
    expect((await run(`${command} list`)).out.includes(name)).toBe(!line.startsWith('drop'));
  }
});

test('a first attempt that arrives just before its retry is not a failure', async () => {
  let first;
  proxy.intercept((forward, response) => {
    first = forward;
    response.destroy();
  });
  proxy.intercept(async (forward, response) => {
    await first();
    await faults.none(forward, response);
  });
  expect((await run('keyspace create overtaken')).code).toBe(0);
});

test('a lost rejection does not become a success', async () => {
  await run('tenant create taken');
  await expect(runWith(faults.lostResponse, 'tenant create taken')).rejects.toThrow('already');
  expect((await runWith(faults.lostResponse, 'keyspace drop missing')).code).toBe(1);
});

test('a repeated "key create" prints a secret and warns of the first key', async () => {
  await run('tenant create keyed');
  const { out, err } = await runWith(faults.lostResponse, 'tenant key create keyed --role READER');
  expect([out, err]).toEqual([
    expect.stringContaining('qk_'),
    expect.stringContaining('another key'),
  ]);
});

test('reports an unknown outcome if a retry is a no-op and cannot be confirmed', async () => {
  proxy.intercept(faults.lostRequest);
  proxy.intercept(respondWith({ cancelTopology: null }));
  const action = {
    ...{ query: 'mutation { cancelTopology { plan } }', variables: {} },
    ...{ format: () => 'Nothing to cancel.\n', isNoop: () => true },
  };
  const ctx = { env: { QUORATE_URL: proxy.origin }, clock: systemClock, random: systemRandom };
  await expect(runAction(action, {}, ctx)).rejects.toThrow(/Nothing to cancel\.\n.*may or may not/);
});

test.each([
  ['splitRange', 'm', [], true],
  ['splitRange', 'x', [], false],
  ['mergeRange', 'x', [], true],
  ['mergeRange', 'm', [], false],
  ['moveRange', 'm', ['r1', 'r4'], true],
  ['moveRange', 'm', ['r5'], false],
])('the ranges confirm %s at "%s" to %j: %s', async (mutation, at, to, isDone) => {
  const ranges = ['', 'm'].map((from) => ({ from, replicas: ['r1', 'r2'], movingTo: ['r4'] }));
  const confirm = confirmRanges(mutation, { keyspace: 'log', at, to }, 'from');
  expect(await confirm(async () => ({ cluster: { ranges } }))).toEqual(
    isDone ? { ranges } : undefined,
  );
});

test('strictContext is set by create, changed by update and shown by list', async () => {
  const row = async () => /^locks .*$/m.exec((await run('keyspace list')).out)[0];
  await run('keyspace create locks --replication LEADER --strict-context');
  expect(await row()).toMatch(/LEADER +strict context$/);
  expect((await run('keyspace update locks --max-siblings 5')).out).toBe(
    'Updated keyspace "locks".\n',
  );
  expect(await row()).toMatch(/strict context$/);
  await run('keyspace update locks --no-strict-context');
  expect(await row()).toMatch(/LEADER$/);
});

test('a new replication factor is shown as a move in progress', async () => {
  const moving = { name: 'grown', replicationFactor: 3, targetReplicationFactor: 5 };
  const line = 'keyspace update grown --replication-factor 5';
  expect((await runWith(respondWith({ updateKeyspace: moving }), line)).out).toMatch(
    /Started moving to 5 copies of each key.*topology watch/,
  );
  proxy.intercept(respondWith({ keyspaces: [moving] }), /keyspaces/);
  expect((await run('keyspace list')).out).toContain('3 → 5');
});

test.each(['', ' --conflicts MERGE', ' --split-keys a', ' --strict-context --no-strict-context'])(
  '"keyspace update a%s" is a usage error',
  async (options) => {
    await expect(run(`keyspace update a${options}`)).rejects.toThrow(UsageError);
  },
);
