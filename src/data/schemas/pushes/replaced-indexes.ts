import { isEnforced } from '../../metadata/indexes/catalog-changes.ts';
import type { Index } from '../../metadata/indexes/index-record.ts';
import type { KeyspaceTarget } from './model-state.ts';

/**
 * Keeps the unique indexes that a target drops while one of its own is being built. An index that is not ready accepts
 * duplicates of records that its build has not reached, so a write that both schemas refuse could otherwise succeed.
 */
export function keepReplacedIndexes(target: KeyspaceTarget): KeyspaceTarget {
  const { settings, droppedIndexes, addedIndexes } = target;
  if (!addedIndexes.some(({ unique }) => unique) && buildingUnique(target).length === 0)
    return target;
  const names = settings.modelIndexes ?? [];
  const keptIndexes = droppedIndexes
    .filter((index) => isEnforced(index) && index.isReady)
    .map((index) => (names.includes(index.name) ? { ...index, name: `old_${index.id}` } : index));
  if (keptIndexes.length === 0) return target;
  const modelIndexes = [...names, ...keptIndexes.map(({ name }) => name)];
  return { ...target, keptIndexes, settings: { ...settings, modelIndexes } };
}

/**
 * Returns the step that drops the kept indexes of a keyspace that has otherwise reached its target. If the build of a
 * successor has failed, they stay until a later push builds it, because nothing else would refuse duplicates.
 */
export function dropReplacedIndexes(target: KeyspaceTarget): KeyspaceTarget | 'WAIT' | undefined {
  const names = target.settings.modelIndexes ?? [];
  const droppedIndexes = target.droppedIndexes.filter(({ name }) => !names.includes(name));
  if (droppedIndexes.length === 0) return undefined;
  if (hasFailedSuccessor(target) || buildingUnique(target).length > 0) return 'WAIT';
  return { ...target, droppedIndexes, addedIndexes: [] };
}

export function hasFailedSuccessor({ droppedIndexes, settings }: KeyspaceTarget): boolean {
  return droppedIndexes.some(
    ({ name, unique, failure }) => unique && failure && settings.modelIndexes?.includes(name),
  );
}

/** Returns the model's unique indexes that exist but are not ready. */
export function buildingUnique(target: KeyspaceTarget): readonly Index[] {
  const { existing, settings, droppedIndexes } = target;
  return (existing?.indexes ?? []).filter(
    (index) =>
      isEnforced(index) &&
      !index.isReady &&
      settings.modelIndexes?.includes(index.name) &&
      !droppedIndexes.includes(index),
  );
}
