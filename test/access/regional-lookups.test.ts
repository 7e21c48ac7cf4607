import { expect, test } from '@jest/globals';
import { assembleAccess } from '../../src/app/assembly/access.ts';
import { Mirrors } from '../../src/app/assembly/mirrors.ts';
import { me, rejectionOf } from '../support/bench.ts';
import { RegionBench } from '../support/region-bench.ts';

const user = { ...me, role: 'USER', claims: { sub: 'ann' } } as const;
const member = { keyspace: 'members', key: 'ann' };

async function setUp(defaultReadLevel: 'QUORUM' | 'LOCAL_QUORUM') {
  const bench = new RegionBench();
  await bench.keyspace('members', { defaultReadLevel });
  await bench.keyspace('notes', {
    rules: [{ keys: '**', allow: ['READ'], when: "exists('members', auth.sub)" }],
  });
  await bench.run(bench.store('eu').put(me, { ...member, value: '1' }, { level: 'EACH_QUORUM' }));
  const assembled = bench.gateways.get('us')!;
  // As in a real gateway, the rules themselves stay available during a cut.
  await bench.run(new Mirrors(assembled, { credentials: [], maxCutOffMs: 3_600_000 }).start());
  const { store } = assembleAccess({ assembled, store: assembled.store });
  const read = () =>
    bench.run(store.get(user, { keyspace: 'notes', key: 'a' }, { level: 'LOCAL_QUORUM' }));
  return { bench, read };
}

test('local lookups work during a cut, and see an earlier revocation at EACH_QUORUM', async () => {
  const { bench, read } = await setUp('LOCAL_QUORUM');
  bench.isolated.add('us');
  expect((await read()).receipt.level).toBe('LOCAL_QUORUM');
  bench.isolated.clear();
  await bench.run(bench.store('eu').delete(me, member, { level: 'EACH_QUORUM' }));
  bench.isolated.add('us');
  await bench.run(bench.clock.sleep(1_001));
  expect((await rejectionOf(read())).code).toBe('FORBIDDEN');
});

test("a user's own level does not make lookups local", async () => {
  const { bench, read } = await setUp('QUORUM');
  bench.isolated.add('us');
  expect(['READ_TIMEOUT', 'QUORUM_UNAVAILABLE']).toContain((await rejectionOf(read())).code);
});
