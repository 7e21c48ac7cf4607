/**
 * A push that redefines an index builds its *successor* first, under another name, so that queries never lack one. See
 * "Replaced indexes" in docs/internals/schema-pushes.md.
 */
import { successorName, type Index } from '../../metadata/indexes/index-record.ts';
import type { IndexInput } from '../../metadata/indexes/catalog-changes.ts';
import { applyChanges } from '../../metadata/keyspaces/keyspace-record.ts';
import { toSettings, type KeyspaceSettings } from '../../metadata/keyspaces/keyspace.ts';
import { preparedCascadesAfter } from '../../metadata/keyspaces/prepared-cascades.ts';
import { serves, type KeyspaceTarget } from './model-state.ts';

export interface Succession {
  /** The index that serves the queries now. */
  readonly current: Index;
  readonly wanted: IndexInput;
  /** The stored index that has the wanted definition, if any. It may not be built yet. */
  readonly successor: Index | undefined;
}

/** Leaves out word indexes, which searches can do without. */
export function successionsOf(target: KeyspaceTarget): readonly Succession[] {
  const { existing, droppedIndexes, addedIndexes } = target;
  if (!existing?.model) return [];
  const owned = droppedIndexes.filter(({ name }) => existing.modelIndexes?.includes(name));
  return addedIndexes.flatMap((wanted) => {
    const current = owned.find(({ name, isReady }) => name === wanted.name && isReady);
    if (!current || wanted.wordFields) return [];
    const successor = owned.find((index) =>
      serves(index, { ...wanted, name: successorName(current) }),
    );
    return { current, wanted, successor };
  });
}

/** Returns the step that adds the missing successors. Only a unique one changes anything else in the keyspace. */
export function addSuccessors(target: KeyspaceTarget): KeyspaceTarget | undefined {
  const { existing } = target;
  const addedIndexes = successionsOf(target).flatMap(({ current, wanted, successor }) =>
    successor ? [] : { ...wanted, name: successorName(current) },
  );
  if (!existing || addedIndexes.length === 0) return undefined;
  const names = addedIndexes.map(({ name }) => name);
  const modelIndexes = [...new Set([...(existing.modelIndexes ?? []), ...names])];
  // These have failed, or belong to a push that this one replaces.
  const droppedIndexes = target.droppedIndexes.filter(({ name }) => names.includes(name));
  const kept = { ...toSettings(existing), modelIndexes };
  const settings = addedIndexes.some(({ unique }) => unique) ? withConsensus(kept) : kept;
  return { ...target, settings, droppedIndexes, addedIndexes };
}

/** A unique index needs every write to run by consensus, so the model gets that level ahead of its other settings. */
function withConsensus(before: KeyspaceSettings): KeyspaceSettings {
  const { fixedFields: _fixed, preparedCascades: _prepared, ...others } = before;
  const raised = applyChanges(others, { minimumWriteLevel: 'LINEARIZABLE' });
  const preparedCascades = preparedCascadesAfter(before, raised);
  return { ...raised, ...(preparedCascades && { preparedCascades }) };
}
