import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { ReplicaFollower } from '../../src/app/assembly/follow-replicas.ts';
import { loadConfig, createReplicaReader } from '../../src/app/cli/config-file.ts';
import { Bench } from '../support/bench.ts';
import { FaultyReplica } from '../support/faulty-replica.ts';

let folder;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'quorate-followed-'))));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const urlOf = (index) => `postgres://u:p@db-${index}.example/quorate`;

/** Creates a gateway with three member replicas and the configuration file that it polls. */
function setup() {
  const file = join(folder, 'quorate.yaml');
  const write = (urls) => {
    const replicas = urls.map((url, at) => `  - id: replica-${at + 1}\n    url: ${url}`);
    writeFileSync(file, `signingKeys: [${'k'.repeat(32)}]\nreplicas:\n${replicas.join('\n')}`);
  };
  const urls = [1, 2, 3].map(urlOf);
  write(urls);
  const bench = new Bench(3);
  const events = [];
  const warnings = [];
  const connections = {
    open({ id, url }) {
      events.push(`open ${url}`);
      return new FaultyReplica({ id, clock: bench.clock });
    },
    close: async (id) => void events.push(`close ${id}`),
  };
  const log = { info() {}, warn: (_, message) => warnings.push(message) };
  const options = { config: file };
  const follower = new ReplicaFollower(
    {
      ...{ clock: bench.clock, log, connections, assembled: bench.gateway, onChanged() {} },
      read: createReplicaReader(options, {}),
    },
    loadConfig(options, {}).replicas,
  );
  /** Writes the file and polls it `times` times. */
  const writeAndPoll = async (replicaUrls, times) => {
    write(replicaUrls);
    for (let index = 0; index < times; index += 1) await bench.run(follower.reconcile());
  };
  return { bench, urls, writeAndPoll, events, warnings };
}

test('a truncated URL in a partially written file is ignored', async () => {
  const { urls, writeAndPoll, events } = setup();
  await writeAndPoll(urls, 1);
  await writeAndPoll([...urls, urlOf(4).slice(0, -4)], 1);
  await writeAndPoll([...urls, urlOf(4)], 3);
  expect(events).toEqual([`open ${urlOf(4)}`]);
});

test('the URL of a new database can be corrected, but that of a member needs a restart', async () => {
  const { bench, urls, writeAndPoll, events, warnings } = setup();
  await writeAndPoll(urls, 1);
  await writeAndPoll([...urls, urlOf(9)], 3);
  const wrong = bench.gateway.cluster.replica('replica-4');
  await writeAndPoll([...urls, urlOf(4)], 3);
  expect(events).toEqual([`open ${urlOf(9)}`, 'close replica-4', `open ${urlOf(4)}`]);
  expect(bench.gateway.cluster.replicas).toHaveLength(4);
  expect(bench.gateway.cluster.replica('replica-4')).not.toBe(wrong);
  expect(warnings).toEqual([]);
  await writeAndPoll([urlOf(8), ...urls.slice(1), urlOf(4)], 4);
  expect(events).toHaveLength(3);
  expect(warnings).toEqual([expect.stringContaining('restart the gateway')]);
});
