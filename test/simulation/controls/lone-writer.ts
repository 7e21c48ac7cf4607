import type { AssembledStore } from '../../../src/assembly/store.ts';
import { emptyCell } from '../../../src/causality/cell.ts';
import type { Store } from '../../../src/consistency/store.ts';
import type { World } from '../world/world.ts';
import type { Control } from './controls.ts';
import { ForgettingParts } from './documents.ts';
import { altered } from './stores.ts';

/** Gives `set` and `add` an empty context, which skips the read before them. */
function withBlindUpdates({ store }: AssembledStore, world: World): Store {
  return altered(store, {
    update(caller, request, options) {
      const keyspace = world.keyspaces.find(({ name }) => name === request.keyspace)!;
      const context = store.contextOf({ keyspace, key: request.key, cell: emptyCell, live: [] });
      const isBlind = request.changes.every(({ kind }) => kind === 'set' || kind === 'add');
      const changed = isBlind ? { ...request, context } : request;
      return store.update(caller, changed, options);
    },
  });
}

export const loneWriterControls: readonly Control[] = [
  {
    name: 'the order of a saved list is not stored',
    scenario: 'lone-writer',
    within: 20,
    defects: () => ({ link: (link) => new ForgettingParts(link, 'order') }),
  },
  {
    name: 'set and add do not read first',
    scenario: 'lone-writer',
    within: 300,
    defects: () => ({ store: withBlindUpdates }),
  },
];
