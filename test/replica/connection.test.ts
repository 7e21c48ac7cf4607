import { createServer, type AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { connect } from '../../src/replication/replica/postgres/connection/connection.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';

test('a disconnect while connecting rejects with DOWN and does not call onLost', async () => {
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', () => socket.end());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const lost: string[] = [];
  const opening = connect({
    url: `postgres://nobody@127.0.0.1:${port}/nothing`,
    lane: 'read',
    connectMs: 2_000,
    clock: systemClock,
    onLost: (reason) => lost.push(reason),
  });
  server.unref(); // Do not keep the process alive if the test fails.
  await expect(opening).rejects.toMatchObject({ fault: 'DOWN', maybeApplied: false });
  await systemClock.sleep(20);
  expect(lost).toEqual([]);
  server.close();
});
