import { expect, test } from '@jest/globals';
import { gapReasons } from '../../../src/data/feed/resume/replica-progress.ts';
import { caller, follow, simulated } from '../simulated.ts';

const gap = `gap: ${gapReasons['behind']}`;
/** Makes the first report after a resume cause a lookup. */
const withoutWarmUp = { feed: () => ({ settings: { warmUpWindowMs: 0 } }) };

test.each([
  { cause: 'nothing', isDropped: false, found: 3, first: 'a=3' },
  { cause: 'a drop', isDropped: true, found: 0, first: gap },
  { cause: 'a drop that has yet to reach a stale replica', isDropped: true, found: 2, first: gap },
  { cause: 'a purge', isDropped: false, found: 0, first: gap },
])('no older state comes without a gap if a lookup follows $cause', ({ isDropped, found, first }) =>
  simulated(async (world) => {
    const [here, there] = world.gateways;
    const key = { keyspace: 'k', key: 'a' };
    await world.createKeyspace('t', 'k', {});
    const earlier = await follow(here, key);
    const after = earlier.cursor;
    await earlier.events.return();
    const states = [await here.store.get(caller, key, {})];
    for (const value of ['1', '2', '3'])
      states.push(await here.store.put(caller, { ...key, value, overwrite: true }, {}));
    await world.sleep(100);
    here.store.get = async () => {
      if (isDropped) await there.store.dropKeyspace(caller, 'k');
      return states[found];
    };
    const { lines } = await follow(here, { ...key, after });
    await world.sleep(1_000);
    expect(lines[0]).toBe(first);
  }, withoutWarmUp),
);
