import { expect, test } from '@jest/globals';
import { assembleAccess } from '../../src/app/assembly/access.ts';
import { Mirrors } from '../../src/app/assembly/mirrors.ts';
import { me } from '../support/bench.ts';
import { RegionBench } from '../support/region-bench.ts';

const user = { ...me, role: 'USER', claims: { sub: 'ann' } } as const;
const note = { key: 'a', value: '{"owner":"ann"}' };
const local = { level: 'LOCAL_QUORUM' } as const;

test.each([
  ['put', note],
  ['putMany', { items: [note] }],
  ['deleteRange', {}],
])('a user whose %s needs the other region learns why, but no replica', async (method, args) => {
  const bench = new RegionBench();
  const allow = ['READ', 'UPDATE', 'DELETE'];
  await bench.keyspace('notes', {
    rules: [{ keys: '**', allow, when: 'value.owner == auth.sub' }],
  });
  await bench.run(bench.store('eu').put(me, { keyspace: 'notes', ...note }, { level: 'ALL' }));
  const assembled = bench.gateways.get('us')!;
  await bench.run(new Mirrors(assembled, { credentials: [], maxCutOffMs: 3_600_000 }).start());
  const { store } = assembleAccess({ assembled, store: assembled.store });
  for (const replica of bench.replicas) if (replica.region === 'eu') replica.all('down');

  const sending = store[method](user, { keyspace: 'notes', ...args }, local).then(
    ({ results }) => results[0].error,
    (error) => error,
  );
  expect(await bench.run(sending)).toMatchObject({
    code: 'QUORUM_UNAVAILABLE',
    message: expect.stringMatching(
      /^Not enough replicas are reachable\. Retry later\. The access rules check this write /,
    ),
  });
});
