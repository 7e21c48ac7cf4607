/**
 * A cascade is prepared once a majority holds every acknowledged change of its reference, and every creation of a
 * parent. Consensus ensures that for new writes, and `RecordPreparer` for earlier ones. See docs/internals/cascades.md.
 */
import { hasFreshIds, isProtected } from '../../models/protected-fields.ts';
import type { KeyspaceSettings } from './keyspace.ts';
import { levels } from '../levels.ts';

type Settings = Pick<KeyspaceSettings, 'model' | 'minimumWriteLevel' | 'preparedCascades'>;

/** Stands for the creations of a parent among a model's references. No field can have this name. */
const asParent = '(parent)';

export function isPrepared(settings: Settings, field: string): boolean {
  return (settings.preparedCascades ?? neverMovedWeakly(settings)).includes(field);
}

export function hasUnpreparedCascade(settings: Settings): boolean {
  return referencesOf(settings).some((field) => !isPrepared(settings, field));
}

/** Returns true if a write that keeps a deleted parent alive can be on a minority: its creation, or its own move. */
export function mayHideRevival(parent: Settings): boolean {
  // An older gateway's push leaves the mark out.
  const model = parent.model && { ...parent.model, isParent: true as const };
  return hasUnpreparedCascade({ ...parent, ...(model && { model }) });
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
  const fields = model?.cascades?.map(({ field }) => field) ?? [];
  return model?.isParent && !hasFreshIds(model) ? [...fields, asParent] : fields;
}

/** Returns the references that no gateway of any version changes on a minority of the replicas. */
function neverMovedWeakly(settings: Settings): readonly string[] {
  const { model, minimumWriteLevel } = settings;
  const needsMajority = levels[minimumWriteLevel].strength >= levels.QUORUM.strength;
  // A put to a protected model, and a creation with a chosen ID, need a majority at every level.
  const isSafe = (name: string) =>
    name === asParent
      ? model && isProtected(model)
      : model?.fields.find((field) => field.name === name)?.isImmutable;
  return referencesOf(settings).filter((name) => needsMajority || isSafe(name));
}
