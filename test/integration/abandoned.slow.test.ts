import { connect as dial, createServer, type AddressInfo, type Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import pg from 'pg';
import { connect } from '../../src/replication/replica/postgres/connection/connection.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { eventually, openReplica, pause } from '../support/store.ts';

let cluster: TestCluster;
const id = 'replica-1';

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1 });
});
afterAll(() => cluster.stop());

/** Blocks all statements on `cells` until the returned function is called. */
async function lockCells(): Promise<() => Promise<void>> {
  const client = new pg.Client(cluster.url(id));
  await client.connect();
  await client.query('begin');
  await client.query('lock table cells in access exclusive mode');
  return async () => {
    await client.query('rollback');
    await client.end();
  };
}

/** Lists other sessions' active statements on `cells`. */
const underWay = () =>
  cluster.query<{ query: string }>(
    id,
    `select query from pg_stat_activity
     where state = 'active' and pid <> pg_backend_pid() and query like '%cells%'`,
  );

describe('a statement past its deadline', () => {
  test('is canceled in Postgres, for both a read and a prepare that wait for a lock', async () => {
    // A connection is closed only once it has been silent for `connectMs`.
    const replica = openReplica(cluster.replicas[0]!, { connectMs: 1_000 });
    const soon = (ms: number) => ({ deadlineMs: systemClock.monotonicMs() + ms });
    const ref = { tenant: 't', storageName: 'k', key: 'key' };
    // Open both kinds of connection first.
    await eventually(() => replica.read(ref, soon(5_000)));
    await eventually(() => replica.prepare(ref, 1, soon(5_000)));
    const letGo = await lockCells();
    try {
      const abandoned = [
        replica.read(ref, soon(2_000)),
        replica.prepare({ ...ref, key: 'other' }, 1, soon(2_000)),
      ].map((call) => call.catch((error: unknown) => error));
      await eventually(async () => expect(await underWay()).toHaveLength(2));
      for (const fault of await Promise.all(abandoned))
        expect(fault).toMatchObject({ fault: 'TIMEOUT' });
      // This is well before statement_timeout (30 s) and lock_timeout (5 s).
      await eventually(async () => expect(await underWay()).toEqual([]), 2_500);
    } finally {
      await letGo();
      await replica.close();
    }
  });

  test('control: keeps running without the connection setting', async () => {
    const client = new pg.Client({ connectionString: cluster.url(id) });
    client.on('error', () => undefined);
    await client.connect();
    const letGo = await lockCells();
    try {
      const reading = client.query('select * from cells').catch(() => undefined);
      await eventually(async () => expect(await underWay()).toHaveLength(1));
      (client as unknown as { connection: { stream: Socket } }).connection.stream.destroy();
      await reading;
      await pause(1_000);
      expect(await underWay()).toHaveLength(1);
    } finally {
      await letGo();
    }
  });
});

describe('a connection attempt times out', () => {
  const opening = (url: string) =>
    connect({ url, lane: 'read', connectMs: 300, clock: systemClock, onLost: () => undefined });

  test('when the server accepts but never responds', async () => {
    const sockets: Socket[] = [];
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      sockets.push(socket);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    await expect(opening(`postgres://nobody@127.0.0.1:${port}/nothing`)).rejects.toMatchObject({
      name: 'ConnectTimeoutError',
      fault: 'DOWN',
      maybeApplied: false,
    });
    for (const socket of sockets) socket.destroy();
    server.close();
  });

  test('when the postmaster is frozen, and succeeds after it thaws', async () => {
    await cluster.freeze(id);
    try {
      await expect(opening(cluster.url(id))).rejects.toMatchObject({ fault: 'DOWN' });
    } finally {
      await cluster.thaw(id);
    }
    await eventually(async () => {
      const connection = await opening(cluster.url(id));
      expect(connection.identity.incarnation).toMatch(/-/);
      await connection.close();
    });
  });
});

/** A TCP proxy. Once `isBusy` is set, it accepts new connections but never responds on them. */
async function busyFront(behind: string) {
  const front = { isBusy: false };
  const sockets: Socket[] = [];
  const { hostname, port } = new URL(behind);
  const server = createServer((client) => {
    sockets.push(client.on('error', () => undefined));
    if (front.isBusy) return;
    const back = dial(Number(port), hostname).on('error', () => undefined);
    sockets.push(back);
    client.pipe(back).pipe(client);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = new URL(behind);
  url.port = String((server.address() as AddressInfo).port);
  const close = (): void => {
    for (const socket of sockets) socket.destroy();
    server.close();
  };
  return Object.assign(front, { url: url.href, close });
}

// Guard: the batcher checks for an open connection when a call expires. Otherwise these calls would report DOWN.
test('queued calls report TIMEOUT, not DOWN, when one connection works and a second cannot be opened', async () => {
  const front = await busyFront(cluster.url(id));
  const replica = openReplica({ ...cluster.replicas[0]!, url: front.url }, { connectMs: 100 });
  const read = (key: string, ms: number) => {
    const deadlineMs = systemClock.monotonicMs() + ms;
    return replica.read({ tenant: 't', storageName: 'k', key }, { deadlineMs });
  };
  await eventually(() => read('a', 5_000));
  front.isBusy = true;
  const letGo = await lockCells();
  try {
    const first = read('a', 3_000).catch((error: unknown) => error);
    await eventually(async () => expect(await underWay()).toHaveLength(1));
    // While the first read waits for the lock, the batcher keeps trying to open a second connection.
    const others = Array.from({ length: 20 }, (_, nth) =>
      read(`b${nth}`, 500 + 25 * nth).catch((error: unknown) => error),
    );
    for (const fault of await Promise.all(others))
      expect(fault).toMatchObject({ fault: 'TIMEOUT', maybeApplied: false });
    await letGo();
    await expect(first).resolves.toMatchObject({ digest: 0n });
  } finally {
    await replica.close();
    front.close();
  }
});
