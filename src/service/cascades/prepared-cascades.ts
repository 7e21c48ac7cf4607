/**
 * A cascade is prepared once a majority holds every acknowledged change of its reference. Consensus ensures that for new
 * changes, and `RecordPreparer` for those from before the link. See docs/internals/cascades.md.
 */
import type { KeyspaceSettings } from '../keyspaces/keyspace.ts';
import { levels } from '../levels.ts';

type Settings = Pick<KeyspaceSettings, 'model' | 'minimumWriteLevel' | 'preparedCascades'>;

export function isPrepared(settings: Settings, field: string): boolean {
  return (settings.preparedCascades ?? neverMovedWeakly(settings)).includes(field);
}

export function hasUnpreparedCascade(settings: Settings): boolean {
  return referencesOf(settings).some((field) => !isPrepared(settings, field));
}

/** Returns `preparedCascades` after a change of settings. Only a new keyspace gains any without preparation. */
export function preparedCascadesAfter(
  before: Settings | undefined,
  after: Settings,
): readonly string[] | undefined {
  const prepared = referencesOf(after).filter((field) => !before || isPrepared(before, field));
  // Settings that imply the list do not store it, so they need no newer gateway.
  return prepared.join() === neverMovedWeakly(after).join() ? undefined : prepared;
}

function referencesOf({ model }: Settings): readonly string[] {
  return model?.cascades?.map(({ field }) => field) ?? [];
}

/** Returns the references that no gateway of any version changes on a minority of the replicas. */
function neverMovedWeakly(settings: Settings): readonly string[] {
  const { model, minimumWriteLevel } = settings;
  const needsMajority = levels[minimumWriteLevel].strength >= levels.QUORUM.strength;
  return referencesOf(settings).filter(
    (name) => needsMajority || model?.fields.find((field) => field.name === name)?.isImmutable,
  );
}
