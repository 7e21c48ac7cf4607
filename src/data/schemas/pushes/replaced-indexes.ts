import { isEnforced } from '../../metadata/indexes/catalog-changes.ts';
import { formerName, type Index } from '../../metadata/indexes/index-record.ts';
import type { KeyspaceTarget } from './model-state.ts';
import { successionsOf } from './successor-indexes.ts';

/**
 * Gives each successor the name of the index that it replaces, and keeps that one for the gateways that still use it.
 *
 * It also keeps the unique indexes that a target drops while one of its own is being built. An index that is not ready
 * accepts duplicates of records that its build has not reached, so a write that both schemas refuse could otherwise
 * succeed.
 */
export function keepReplacedIndexes(target: KeyspaceTarget): KeyspaceTarget {
  const { settings, droppedIndexes } = target;
  const names = settings.modelIndexes ?? [];
  const successions = successionsOf(target).filter(({ successor }) => successor);
  const successors = successions.flatMap(({ successor, wanted: { name } }) =>
    successor ? { ...successor, name } : [],
  );
  const buildsUnique = [...target.addedIndexes, ...buildingUnique(target)].some(
    ({ unique }) => unique,
  );
  const isKept = (index: Index): boolean =>
    successions.some(({ current }) => current === index) ||
    (buildsUnique && isEnforced(index) && index.isReady);
  const former = droppedIndexes
    .filter((index) => isKept(index) && successors.every(({ id }) => id !== index.id))
    .map((index) => (names.includes(index.name) ? { ...index, name: formerName(index) } : index));
  if (former.length === 0) return target;
  return {
    ...target,
    settings: { ...settings, modelIndexes: [...names, ...former.map(({ name }) => name)] },
    addedIndexes: target.addedIndexes.filter(({ name }) =>
      successors.every((one) => one.name !== name),
    ),
    keptIndexes: [...former, ...successors],
    ...(successors.length > 0 && { hasSuccessors: true }),
  };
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
