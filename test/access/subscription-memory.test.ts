import { expect, test } from '@jest/globals';
import { assembleAccess } from '../../src/app/assembly/access.ts';
import { simulated } from '../feed/simulated.ts';
import { admin, ada, follow } from './support.ts';

const rules = [{ keys: '{id}', allow: ['READ'], when: "get('members', id).open" }];
const memoryBytes = 500_000;

/** Each of the keys `k0` to `k9` looks up its own record, which takes 100 KB. That of `small` takes almost nothing. */
function withLookups(body) {
  const run = async (world) => {
    await world.createKeyspace('t', 'app', { rules });
    await world.createKeyspace('t', 'members', {});
    const [{ assembled, feed }] = world.gateways;
    const { store } = assembled;
    const put = (keyspace, key, value) =>
      store.put(admin, { keyspace, key, value: JSON.stringify(value), overwrite: true }, {});
    for (let n = 0; n < 10; n++)
      await put('members', `k${n}`, { open: true, padding: 'x'.repeat(50_000) });
    await put('members', 'small', { open: true });
    const gateway = { feed: assembleAccess({ assembled, store }).protectFeed(feed) };
    const followed = [];
    const watch = async (key) => followed[followed.push(await follow(gateway, ada, { key })) - 1];
    await body({ world, put, watch, memory: feed.memory });
    for (const { events } of followed) await events.return();
    await world.sleep(1_000);
    expect(feed.memory.bytes).toBe(0);
  };
  return simulated(run, { feed: () => ({ settings: { memoryBytes } }) });
}

test('the subscriptions with the largest lookups end when all together keep too much', () =>
  withLookups(async ({ world, put, watch, memory }) => {
    const small = await watch('small');
    const large = [];
    for (let n = 0; n < 10; n++)
      large.push(
        await watch(`k${n}`).catch(({ code }) => () => [code]),
      );
    await put('app', 'small', 1);
    await world.sleep(1_000);
    expect(small()).toEqual(['+small']);
    const ended = large.flatMap((take) => take());
    expect(new Set(ended)).toEqual(new Set(['OVERLOADED']));
    expect(ended.length).toBeGreaterThanOrEqual(5);
    expect(memory.bytes).toBeLessThanOrEqual(memoryBytes);
  }));

test('subscriptions that share a lookup pay for it once, also after it has changed', () =>
  withLookups(async ({ world, put, watch }) => {
    const all = [];
    for (let n = 0; n < 20; n++) {
      all.push(await watch('k0'));
      await world.sleep(300);
    }
    await put('members', 'k0', { open: true, padding: 'y'.repeat(50_000) });
    await world.sleep(2_000);
    await put('app', 'k0', 1);
    await world.sleep(1_000);
    expect(all.map((take) => take().filter((line) => line !== 'gap'))).toEqual(
      all.map(() => ['+k0']),
    );
  }));
