import { expect, test } from '@jest/globals';
import { maxUnconfirmed } from '../../../src/replication/causality/record-retention.ts';
import { joinInto } from '../../../src/replication/repair/join-into.ts';
import { me, rejectionOf } from '../../support/bench.ts';
import { at, twoRegions } from './two-regions.ts';

const batchSize = 110;
const writesPerRegion = 1_100;

test('each increment counts once after a cut with over 1,000 in each region', async () => {
  const { bench, eu, us, cut, converge } = await twoRegions({ conflicts: 'MERGE' });
  const ids = new Set();
  cut();
  for (let start = 0; start < writesPerRegion; start += batchSize) {
    // One write in ten is sent to both regions.
    const writes = Object.entries({ eu, us }).flatMap(([region, client]) =>
      Array.from({ length: batchSize }, (_, index) => {
        const idempotencyKey = `${index % 10 === 0 ? 'both' : region} ${start + index}`;
        ids.add(idempotencyKey);
        return client.startEdit('increment', 1, { idempotencyKey });
      }),
    );
    await bench.run(Promise.all(writes));
    await bench.clock.advance(180_000);
  }
  expect(await converge()).toEqual([{ field: ids.size }]);

  // Once the records are confirmed and expire, each replica folds its own increments.
  for (const client of [eu, us, eu, us]) {
    await client.edit('increment', 1);
    await bench.clock.advance(1_000);
  }
  expect(await converge()).toEqual([{ field: ids.size + 4 }]);
  const { entry } = await bench.run(eu.store.get(me, at, {}));
  expect(entry.cell.outcomes.size).toBeLessThan(ids.size / 1.5);
}, 120_000);

test('a key refuses more writes than it can deduplicate, until each region has them', async () => {
  const { bench, eu, placed, cut, reconnect } = await twoRegions();
  const put = (idempotencyKey) => eu.put(1, { idempotencyKey });
  cut();
  const { cell } = (await put('first')).entry;
  const [record] = cell.outcomes.values();
  const outcomes = new Map(cell.outcomes);
  while (outcomes.size < maxUnconfirmed - 1) outcomes.set(`write ${outcomes.size}`, record);
  const options = { deadlineMs: bench.clock.monotonicMs() + 1_000 };
  for (const { replica } of placed.targets.filter(({ isRemote }) => !isRemote))
    await bench.run(joinInto(replica, { ...placed, cell: { ...cell, outcomes } }, options));
  await bench.clock.advance(60_000);
  await put('last');
  expect((await rejectionOf(put('more'))).code).toBe('LIMIT_EXCEEDED');
  await put('last');

  // One replica stays down. The first refusal copies the records, and the second marks them as shared.
  await reconnect();
  // A background call from the cut can still time out, which makes its replica SUSPECT for a moment.
  await reconnect();
  bench.replica('us-3').all('down');
  await rejectionOf(eu.put(1, { key: 'other' }, { level: 'ALL' }));
  for (let refusal = 0; refusal < 2; refusal += 1) {
    expect((await rejectionOf(put('more'))).code).toBe('LIMIT_EXCEEDED');
    await bench.clock.advance(1_000);
  }
  await put('more');
});
