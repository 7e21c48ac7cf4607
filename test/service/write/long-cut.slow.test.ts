import { expect, test } from '@jest/globals';
import { maxUnconfirmed } from '../../../src/causality/record-retention.ts';
import { me, rejectionOf } from '../../support/bench.ts';
import { at, twoRegions } from './two-regions.ts';

const batchSize = 100;

test('a long cut counts each increment once, and refuses more than it can deduplicate', async () => {
  const { bench, eu, us, cut, converge } = await twoRegions({ conflicts: 'MERGE' });
  const increment = (client, id) => client.startEdit('increment', 1, { idempotencyKey: id });
  const ids = new Set();
  cut();
  for (let start = 0; start < maxUnconfirmed; start += batchSize) {
    // One write in ten is sent to both regions.
    const writes = Object.entries({ eu, us }).flatMap(([region, client]) =>
      Array.from({ length: batchSize }, (_, index) => {
        const id = `${index % 10 === 0 ? 'both' : region} ${start + index}`;
        ids.add(id);
        return increment(client, id);
      }),
    );
    await bench.run(Promise.all(writes));
    await bench.clock.advance(60_000);
  }
  expect((await rejectionOf(bench.run(increment(eu, 'more')))).code).toBe('LIMIT_EXCEEDED');
  await bench.run(increment(eu, 'eu 2199'));
  expect(await converge()).toEqual([{ field: ids.size }]);

  // The records are shared, and writes resume, although one replica is down.
  bench.replica('us-3').all('down');
  await rejectionOf(eu.values({ level: 'ALL' }));
  await rejectionOf(bench.run(increment(eu, 'more')));
  await bench.clock.advance(1_000);
  await bench.run(increment(eu, 'more'));

  // Once the records are confirmed, each replica folds its own increments.
  bench.replica('us-3').all(undefined);
  await converge();
  for (const client of [eu, us, eu, us]) {
    await client.edit('increment', 1);
    await bench.clock.advance(1_000);
  }
  expect(await converge()).toEqual([{ field: ids.size + 5 }]);
  const { entry } = await bench.run(eu.store.get(me, at, {}));
  expect(entry.cell.outcomes.size).toBeLessThan(1_000);
}, 120_000);
