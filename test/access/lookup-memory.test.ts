import { expect, jest, test } from '@jest/globals';
import { View } from '../../src/security/access/feed/view.ts';
import { defaultBudgetLimits, GatewayBudget } from '../../src/security/quotas/gateway-budget.ts';
import { ada, admin, codeOf, follow, keysOf, withAccess } from './support.ts';

const when = "get('members', id).open";
const rules = [{ keys: '{id}', allow: ['READ', 'CREATE', 'UPDATE'], when }];
const keysUpTo = (count) => Array.from({ length: count }, (_, at) => `k${at}`);
const text = 'x'.repeat(50_000);

/** Each of 30 rows looks up its own record with the padding. A workspace has 1.2 MB. */
function withRecords(padding, body) {
  const budget = new GatewayBudget({ ...defaultBudgetLimits, bytes: 400_000 });
  return withAccess(
    async (world) => {
      const value = JSON.stringify({ open: true, padding });
      for (const key of keysUpTo(30)) {
        await world.here.call('put')(admin, { keyspace: 'members', key, value });
        await world.here.put(admin, key, 1);
      }
      await body({ ...world, budget });
      expect(budget.bytes).toBe(0);
    },
    { rules, minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' },
    { openWorkspace: () => budget.openWorkspace() },
  );
}

const refsOf = (keys) => keys.map((key) => ({ keyspace: 'app', key }));
const requests = {
  getMany: (keys) => ({ keys }),
  snapshot: (keys) => ({ keys: refsOf(keys) }),
  transact: (keys) => ({
    checks: [],
    writes: refsOf(keys).map((ref) => ({ ...ref, kind: 'put', value: '2' })),
  }),
};

test.each([
  ['long', text],
  ['large once parsed', Array.from({ length: 500 }, () => ({}))],
])('looked-up records that are %s count toward the memory of a request', (_, padding) =>
  withRecords(padding, async ({ world, there, budget }) => {
    for (const [kind, argsOf] of Object.entries(requests)) {
      const send = async (count) => {
        // A read starts from cached lookups, which take no further memory.
        await world.sleep(1_100);
        return codeOf(there.call(kind)(ada, argsOf(keysUpTo(count))));
      };
      expect([kind, await send(30), await send(3)]).toEqual([kind, 'LIMIT_EXCEEDED', 'OK']);
      const other = budget.reserve();
      other.grow(400_000);
      expect(await send(3)).toBe('OVERLOADED');
      other.release();
    }
    expect(await codeOf(follow(there, ada, { keys: keysUpTo(30) }))).toBe('LIMIT_EXCEEDED');
  }),
);

test.each([
  ['long', text],
  ['large once parsed', Array.from({ length: 500 }, () => ({}))],
])('a scan passes any number of hidden rows whose lookups are %s', (_, padding) =>
  withRecords(padding, async ({ here, there }) => {
    await here.index('all', ['/kind']);
    const keys = keysUpTo(30).sort();
    const visible = [keys[0], keys[17], keys[29]];
    const value = JSON.stringify({ open: false, padding });
    for (const key of keys) {
      await here.put(admin, key, { kind: 1 }, { overwrite: true });
      if (visible.includes(key)) continue;
      await here.call('put')(admin, { keyspace: 'members', key, value, overwrite: true });
    }
    const query = { index: 'all', equal: ['1'] };
    const queries = Array.from({ length: 12 }, () => query);
    const { pages } = await there.call('findEach')(ada, { index: 'all', queries });
    const others = [await there.range(ada, {}), await there.call('find')(ada, query)];
    for (const page of [...pages, ...others]) expect(keysOf(page)).toEqual(visible);
  }),
);

test('the writes of a batch pay once for a record that they share', () =>
  withRecords(text, async ({ world, there }) => {
    const shared = [{ ...rules[0], when: "get('members', 'k0').open" }];
    await world.createKeyspace('t', 'shared', { rules: shared });
    const items = keysUpTo(100).map((key) => ({ key, value: '1' }));
    const { results } = await there.call('putMany')(ada, { keyspace: 'shared', items });
    expect(results.filter(({ result }) => result)).toHaveLength(100);
  }));

test('a subscription does not accumulate large lookups, and misses no change', () =>
  withRecords(text, async ({ world, here, there }) => {
    const verify = jest.spyOn(View.prototype, 'verify');
    const take = await follow(there, ada, {});
    for (const key of keysUpTo(30)) {
      await here.put(admin, key, 2, { overwrite: true });
      await world.sleep(50);
    }
    await world.sleep(300);
    expect(take().filter((line) => line !== 'gap')).toEqual(keysUpTo(30).map((key) => `+${key}`));
    const sizes = verify.mock.contexts.map(({ request }) => request.lookups.size);
    verify.mockRestore();
    expect(Math.max(...sizes)).toBeLessThan(10);
  }));
