/** Decides when a push may change `Keyspace.fixedFields`. See docs/internals/schema-pushes.md. */
import { fixedFieldsOf } from '../../models/protected-fields.ts';
import { hasUnpreparedCascade } from './prepared-cascades.ts';
import type { KeyspaceSettings } from './keyspace.ts';
import { levels } from '../levels.ts';
import { policies } from '../policies.ts';

/**
 * Returns the fields that these settings keep equal in all versions of a record, or undefined if no write could rely on
 * that.
 */
export function fixableFields(settings: KeyspaceSettings): readonly string[] | undefined {
  const { model, conflicts, minimumWriteLevel } = settings;
  const isOrdinary = policies[conflicts].merges && levels[minimumWriteLevel].route !== 'consensus';
  return model?.isGenerated && isOrdinary ? fixedFieldsOf(model) : undefined;
}

/** Returns the fixed fields that survive a change of settings. Only a new keyspace gains any without preparation. */
export function fixedFieldsAfter(
  before: KeyspaceSettings | undefined,
  after: KeyspaceSettings,
): readonly string[] | undefined {
  const wanted = fixableFields(after);
  if (!before || !wanted) return wanted;
  return before.fixedFields?.filter((name) => wanted.includes(name));
}

/** Returns true while the keyspace has work left for a `RecordPreparer`. */
export function needsPreparation(settings: KeyspaceSettings): boolean {
  return hasUnfixedFields(settings) || hasUnpreparedCascade(settings);
}

/** Returns true until all the fields are fixed that the keyspace's model allows to be. */
export function hasUnfixedFields(settings: KeyspaceSettings): boolean {
  return !covers(settings.fixedFields, fixableFields(settings));
}

/**
 * Returns true if a change lets a value vary that some gateway may treat as fixed. It ignores `fixedFields`, because an
 * interrupted push may have shortened that list without reaching every gateway.
 */
export function releasesFields(
  before: KeyspaceSettings | undefined,
  after: KeyspaceSettings,
): boolean {
  return before !== undefined && !covers(fixableFields(after), fixableFields(before));
}

function covers(
  names: readonly string[] | undefined,
  wanted: readonly string[] | undefined,
): boolean {
  return !wanted || (names !== undefined && wanted.every((name) => names.includes(name)));
}
