import { RawJson } from '../../../../base/json/raw.ts';
import type { LabeledField } from '../../../../data/models/current-names.ts';
import type { RecordShape } from '../../../../data/models/model.ts';
import type { StoredKey, StoredVersion } from '../stored-keys.ts';
import { withoutStrayMembers, type StrayMember } from '../typed/stray-members.ts';

/**
 * Returns a function that leaves out the values of a removed field whose name another field has taken. A reader of the
 * export, and an import, would take them for that field's.
 */
export function withoutReusedNames(shape: RecordShape | undefined): (row: StoredKey) => StoredKey {
  const all: readonly LabeledField[] = shape
    ? [shape.fields, ...Object.values(shape.objects)].flat()
    : [];
  if (!shape || !all.some(({ apiNames }) => apiNames)) return (row) => row;
  const keeps = ({ name, fields }: StrayMember): boolean =>
    !fields.some(({ apiNames }: LabeledField) => apiNames?.includes(name));
  const prune = <Version extends StoredVersion>(version: Version): Version => ({
    ...version,
    value: version.value && new RawJson(withoutStrayMembers(shape, version.value.text, keeps)),
  });
  return ({ key, current }) => ({
    key,
    current: { ...prune(current), siblings: current.siblings.map(prune) },
  });
}
