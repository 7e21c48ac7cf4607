import { openSchemas } from '../../../src/app/assembly/schemas.ts';
import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import type { KeyspaceRecord } from '../../../src/data/metadata/keyspaces/keyspace-record.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';

function patching(patch: (assembled: AssembledStore) => void): () => Defects {
  return () => ({
    store(assembled) {
      patch(assembled);
      return assembled.store;
    },
  });
}

/** Alters each directory record that a push writes. */
function rewriting(alter: (next: KeyspaceRecord, before?: KeyspaceRecord) => KeyspaceRecord) {
  return patching(({ directory }) => {
    const change = directory.changeForPush.bind(directory);
    directory.changeForPush = (tenant, name, modify) =>
      change(tenant, name, (before) => alter(modify(before), before));
  });
}

export const withoutFencing = rewriting((next) => ({ ...next, pushFence: 0 }));

const scenario = 'pushes';

export const pushControls: readonly Control[] = [
  {
    name: 'no gateway finishes an interrupted push',
    ...{ scenario, violation: /is half applied/ },
    defects: patching((assembled) => {
      openSchemas(assembled).unfinished.list = () => Promise.resolve([]);
    }),
  },
  {
    name: 'a push skips its interim rules',
    ...{ scenario, violation: /rules of two schemas/ },
    defects: rewriting((next, before) =>
      before && next.settings.rules?.some(({ when }) => when?.startsWith('(')) ? before : next,
    ),
  },
  {
    name: 'a push drops a unique index before its successor is ready',
    ...{ scenario, violation: /no unique index/ },
    defects: rewriting(({ catalog, ...next }) => ({
      ...next,
      catalog: catalog && { ...catalog, indexes: catalog.indexes.slice(-1) },
    })),
  },
];
