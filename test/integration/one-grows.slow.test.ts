import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';
import { startTestCluster } from '../support/cluster.ts';
import { addresses, send } from '../support/edge.ts';
import { Quorate } from '../support/quorate.ts';
import { eventually } from '../support/store.ts';

/**
 * A one-replica cluster is expanded to three while its only replica is down. The two empty databases form a majority,
 * but know nothing about the data.
 */
const ids = ['replica-1', 'replica-2', 'replica-3'];
let cluster;
let quorate;

const configure = (name, replicas, port = 0) =>
  quorate.configure(name, {
    replicas: replicas.map((id) => ({ id, url: cluster.url(id) })),
    signingKeys: ['the key that the gateways of this test share'],
    listen: { port, host: '127.0.0.1' },
    timeouts: { requestMs: 1_000 },
    auth: { anonymousTenant: 'shop' },
    keyspaces: [{ tenant: 'shop', name: 'carts' }],
    logLevel: 'info',
  });

const valueAt = async (gateway) => {
  const { data, errors } = await send(
    gateway,
    '{ get(keyspace: "carts", key: "a") { entry { current { value } } } }',
  );
  return errors ? errors[0].extensions.code : data.get.entry.current.value;
};

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 3 });
  quorate = new Quorate();
}, 120_000);
afterAll(async () => {
  await quorate.close();
  await cluster.stop();
}, 60_000);

/** Starts a gateway over all three replicas while the first is down, then restarts that replica. */
async function startWithoutTheFirst(name) {
  await cluster.kill('replica-1');
  const [port] = await findFreePorts([undefined]);
  const { child, ended } = quorate.run(['serve', '--config', configure(name, ids, port)]);
  const gateway = addresses(port);
  // The gateway serves requests before it prints that it is ready.
  await eventually(() => valueAt(gateway), 60_000);
  const untilMs = performance.now() + 4_000;
  while (performance.now() < untilMs) expect(await valueAt(gateway)).toBe('QUORUM_UNAVAILABLE');
  await cluster.restart('replica-1');
  await eventually(async () => expect(await valueAt(gateway)).toBe(1), 40_000);
  return async () => {
    child.kill('SIGTERM');
    await ended;
  };
}

test('two empty databases do not form a new cluster while the one with the data is down', async () => {
  const first = await quorate.serve(configure('one.json', ids.slice(0, 1)));
  const put = 'mutation { put(keyspace: "carts", key: "a", value: 1) { writeId } }';
  await eventually(async () => expect((await send(first, put)).errors).toBeUndefined());
  await first.close();

  // `bootstrapCluster` requires all replicas. With only a majority, the two would form a new cluster.
  const stop = await startWithoutTheFirst('two.json');
  const areMembers = async () => {
    for (const id of ids)
      expect(await cluster.query(id, 'select state from replica')).toEqual([{ state: 'admitted' }]);
  };
  await eventually(areMembers, 60_000);
  await stop();

  // Covers `requiredEmptyResponses`: the two are now members, but hold no data or topology record.
  await startWithoutTheFirst('three.json');
}, 200_000);
