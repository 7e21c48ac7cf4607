import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import type { Store } from '../../../src/data/service/store.ts';
import { setAfterMissedAdd } from '../scripts/documents.ts';
import type { Control } from './controls.ts';
import { ForgettingParts } from './documents.ts';
import { withOverrides } from './stores.ts';

/** Makes `set` and `add` sloppy. With three replicas, that only skips the read before them. */
function withBlindUpdates({ store }: AssembledStore): Store {
  return withOverrides(store, {
    update(caller, request, options) {
      const sloppy = request.changes.every(({ kind }) => kind === 'set' || kind === 'add');
      return store.update(caller, { ...request, sloppy }, options);
    },
  });
}

export const loneWriterControls: readonly Control[] = [
  {
    name: 'the order of a saved list is not stored',
    scenario: 'lone-writer',
    violation: /but its writer saved/,
    defects: () => ({ link: (link) => new ForgettingParts(link, 'order') }),
  },
  {
    name: 'set and add do not read first',
    scenario: 'lone-writer',
    script: setAfterMissedAdd,
    violation: /but its writer saved/,
    defects: () => ({ store: withBlindUpdates }),
  },
];
