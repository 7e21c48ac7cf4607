import type { AssembledStore } from '../../../src/assembly/store.ts';
import { extendStore } from '../../../src/consistency/extend-store.ts';
import type { Keyspace } from '../../../src/consistency/keyspaces/keyspace.ts';
import type { Store } from '../../../src/consistency/store.ts';
import type { Control } from './controls.ts';

/** Always shows the feed the first keyspace that had a name. Reads and writes go to the current one. */
function withFirstKeyspaces({ store }: AssembledStore): Store {
  const first = new Map<string, Keyspace | undefined>();
  return extendStore(store, {
    async keyspace(caller, name) {
      const id = `${caller.tenant}/${name}`;
      const current = await store.keyspace(caller, name);
      if (!first.get(id)) first.set(id, current);
      return first.get(id);
    },
  });
}

/** Controls of subscriptions whose keyspace is replaced. */
export const replacedKeyspaceControls: readonly Control[] = [
  {
    name: 'a subscription stays with a keyspace that was dropped',
    scenario: 'changes-replaced',
    within: 5,
    defects: () => ({ store: withFirstKeyspaces }),
  },
];
