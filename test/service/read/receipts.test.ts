import { expect, test } from '@jest/globals';
import {
  combineReceipts,
  emptyReceipt,
  isGlobalQuorum,
} from '../../../src/replication/coordinator/receipt.ts';
import { Bench, me } from '../../support/bench.ts';

test('a batch is no quorum read if only its first key was', () => {
  const receipts = [2, 1].map((required) => ({
    ...emptyReceipt({ replicationFactor: 3, required, epoch: 1 }),
    answered: required,
  }));
  const combined = combineReceipts(receipts);
  expect(combined).toMatchObject({ required: 1, answered: 1 });
  expect(isGlobalQuorum(combined, 3)).toBe(false);
});

test('without regions, a leader keyspace reports LOCAL_QUORUM as current, like QUORUM', async () => {
  const bench = new Bench();
  await bench.keyspace('app', { replication: 'LEADER' });
  const reading = bench.store.get(me, { keyspace: 'app', key: 'a' }, { level: 'LOCAL_QUORUM' });
  expect((await bench.run(reading)).receipt.stalenessMs).toBe(0);
});
