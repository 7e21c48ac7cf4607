import { expect, test } from '@jest/globals';
import { copyRows } from '../../src/replication/repair/hand-over/copy-rows.ts';
import { ManualClock } from '../support/manual-clock.ts';

test('the first replica error fails the copy, and a second one is not an unhandled rejection', async () => {
  const clock = new ManualClock();
  const failing = (id, afterMs) => ({
    id,
    bucketDigests: () => clock.sleep(afterMs).then(() => Promise.reject(new Error(id))),
  });
  const [slow, quick] = [failing('slow', 2_000), failing('quick', 1)];
  const keyspace = {
    partitioner: 'CONSISTENT_HASH',
    partitions: 8,
    splitKeys: [],
    primariesOf: (partition) => [partition < 7 ? slow : quick],
    joiningReplicasOf: () => [{ id: 'new' }],
  };
  const copying = copyRows(keyspace, {
    clock,
    throttle: async () => undefined,
    onCopied: () => undefined,
  });
  await expect(clock.settled(copying)).rejects.toThrow('quick');
  await clock.advance(2_000);
});
