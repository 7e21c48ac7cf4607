import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { inspectReplicas } from '../../src/app/cli/maintenance/status-report.ts';
import { formatStatus } from '../../src/app/cli/maintenance/status.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { startTestCluster } from '../support/cluster.ts';
import { runAt } from '../support/command.ts';
import { addresses } from '../support/edge.ts';
import { post } from '../support/post.ts';
import { eventually } from '../support/store.ts';
import { generousTimeouts } from '../support/timeouts.ts';

// The tests follow one cluster through an incident, in order.
const directory = mkdtempSync(join(tmpdir(), 'quorate-operating-'));
const configFile = join(directory, 'quorate.yaml');
const waitMs = 90_000;
let cluster, gateway, edge;

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 4 });
  const input = {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['a signing key for tests, long enough'],
    listen: { port: 0, host: '127.0.0.1' },
    timeouts: generousTimeouts,
    auth: { anonymousTenant: 'demo' },
    keyspaces: [{ tenant: 'demo', name: 'carts', replicationFactor: 2 }],
  };
  writeFileSync(configFile, JSON.stringify(input));
  const initialMembers = ['replica-1', 'replica-2', 'replica-3'];
  gateway = await startGateway({
    config: checkConfig(input, 'test'),
    log: silentLog,
    mode: 'dev',
    initialMembers,
  });
  edge = addresses(gateway.port);
}, waitMs);
afterAll(async () => {
  await gateway.drain();
  await cluster.stop();
  rmSync(directory, { recursive: true });
}, waitMs);

async function query(text: string) {
  const { data, errors } = JSON.parse(
    (await post(edge, { body: JSON.stringify({ query: text }) })).text,
  );
  expect(errors).toBeUndefined();
  return data;
}

async function run(...words: string[]): Promise<string> {
  const { out, err } = await runAt(edge, words).catch((error) => ({ out: '', err: error.message }));
  return out + err;
}

async function statusWithoutGateway(): Promise<string> {
  const targets = { replicas: cluster.replicas, partitions: 256, replicationFactor: 3 };
  return formatStatus(
    await inspectReplicas(targets, { timeoutMs: 10_000, clock: systemClock }),
    false,
  );
}

const untilMoved = () =>
  eventually(
    async () =>
      expect(await query('{ topologyChange { plan } }')).toEqual({ topologyChange: null }),
    waitMs,
  );

test(
  'a keyspace shows its target replication factor until the move ends',
  async () => {
    const fields = '{ replicationFactor targetReplicationFactor }';
    const moving = { replicationFactor: 2, targetReplicationFactor: 3 };
    const update = `mutation { updateKeyspace(name: "carts", input: { replicationFactor: 3 }) ${fields} }`;
    const read = `{ keyspace(name: "carts") ${fields} keyspaces ${fields} }`;
    expect((await query(read)).keyspace).toEqual({ ...moving, targetReplicationFactor: null });
    expect((await query(update)).updateKeyspace).toEqual(moving);
    await query('mutation { pauseTopology { plan } }');
    expect((await query(update)).updateKeyspace).toEqual(moving);
    expect(await query(read)).toEqual({ keyspace: moving, keyspaces: [moving] });
    await query('mutation { resumeTopology { plan } }');
    await untilMoved();
    expect((await query(read)).keyspace).toEqual({
      replicationFactor: 3,
      targetReplicationFactor: null,
    });
  },
  waitMs,
);

test(
  'status offers an empty database for adding',
  async () => {
    const offer =
      'replica-4: holds no data. To preview adding it, run "quorate topology plan --add replica-4"';
    await eventually(async () => expect(await run('status')).toContain(offer), waitMs);
    expect(await statusWithoutGateway()).toContain(offer);
  },
  waitMs,
);

test(
  'finalizing an upgrade makes a running gateway convert the indexes of models',
  async () => {
    const sdl =
      'type Item @model(partitioner: CONSISTENT_HASH) @index(name: "byN", fields: ["n"]) { id: ID! n: Float }';
    await query(`mutation { pushSchema(sdl: ${JSON.stringify(sdl)}) { version } }`);
    const advice = 'quorate migrate --finalize';
    await eventually(async () => expect(await run('status')).toContain(advice), waitMs);
    expect(await run('migrate', '--config', configFile)).not.toContain('locked out');
    // The oldest gateways leave such rows, which repair finds only by their `gone_at`.
    const promise = `insert into cells (tenant, keyspace, key, siblings, context, digest, promised, token)
      values ('demo', 'carts', 'promised', '[]', '{}', 0, 4097, 1)`;
    await cluster.query('replica-1', promise);
    expect(await run('migrate', '--config', configFile, '--finalize')).toContain('locked out');
    const marked = `select gone_at::int from cells where key = 'promised'`;
    expect(await cluster.query('replica-1', marked)).toEqual([{ gone_at: 0 }]);
    await eventually(async () => expect(await run('status')).not.toContain('converted'), waitMs);
    expect(await run('status')).toContain('replica-4: holds no data');
  },
  waitMs,
);

test(
  'commands report a dead replica as unreachable',
  async () => {
    await query(
      'mutation { put(keyspace: "carts", key: "k", value: 1, consistency: ALL) { writeId } }',
    );
    await cluster.kill('replica-3');
    for (const command of ['repair', 'pause', 'resume', 'migrate']) {
      const output = await run(command, '--config', configFile);
      expect(output).toMatch(/replica-3.*unreachable.*ECONNREFUSED/);
      expect(output).not.toContain('Cannot migrate');
    }
  },
  waitMs,
);

test(
  'status does not offer a replaced replica that returns with its old data',
  async () => {
    const { topologyPlan } = await eventually(
      () =>
        query(
          '{ topologyPlan(replace: [{ old: "replica-3", new: "replica-4" }], acceptLoss: true) { id } }',
        ),
      waitMs,
    );
    await query(`mutation { commitTopology(plan: "${topologyPlan.id}") { plan } }`);
    await untilMoved();
    await cluster.restart('replica-3');
    const warning = 'replica-3: not a member, but still holds old data';
    await eventually(async () => expect(await run('status')).toContain(warning), waitMs);
    expect(await statusWithoutGateway()).toContain(warning);
  },
  waitMs,
);

test(
  'without a majority, topology commands and status explain how to recover',
  async () => {
    await Promise.all([cluster.kill('replica-2'), cluster.kill('replica-4')]);
    const commands = [
      ['topology', 'plan', '--remove', 'replica-2', '--accept-loss'],
      ['topology', 'cancel'],
      ['status'],
    ];
    for (const words of commands)
      await eventually(async () =>
        expect(await run(...words)).toMatch(
          /replica-2 is \w+, replica-4 is .*same id.*quorate admit --accept-loss/,
        ),
      );
  },
  waitMs,
);
