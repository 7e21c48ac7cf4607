import { expect, test } from '@jest/globals';
import { emptyCell } from '../../../src/replication/causality/cell.ts';
import { readChildren } from '../../../src/data/schemas/cascades/reads.ts';
import { ManualClock } from '../../support/manual-clock.ts';

test('an unprepared cascade sees a sloppy move that is delivered after its first read', async () => {
  const model = { fields: [{ name: 'boardId' }], cascades: [{ field: 'boardId' }] };
  const child = {
    name: 'Task',
    storageName: 's',
    model,
    minimumReadLevel: 'ONE',
    minimumWriteLevel: 'ONE',
  };
  let children = ['moved', 'stays'];
  const deliverThenRead = async () => {
    children = ['stays'];
    return { cell: emptyCell };
  };
  const deps = {
    coordinator: { clock: new ManualClock() },
    cluster: { placeKey: () => ({ fallbacks: [{ replica: { read: deliverThenRead } }] }) },
    store: {
      findEach: async () => ({
        pages: [{ edges: children.map((key) => ({ entry: { key, keyspace: child } })) }],
      }),
    },
  };
  const link = { tenant: 't', child, field: 'boardId', index: 'byBoard' };
  const [page] = await readChildren(deps, link, { parents: [{ key: 'b' }], first: 10 });
  expect(page.edges.map(({ entry }) => entry.key)).toEqual(['stays']);
});
