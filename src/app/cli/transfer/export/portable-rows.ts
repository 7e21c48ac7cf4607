import { RawJson } from '../../../../base/json/raw.ts';
import type { LabeledField } from '../../../../data/models/current-names.ts';
import type { RecordShape } from '../../../../data/models/model.ts';
import { allFieldsOf } from '../../../../data/models/stored-forms.ts';
import type { StoredKey, StoredVersion } from '../stored-keys.ts';
import { withoutStrayMembers, type StrayMember } from '../typed/stray-members.ts';
import { hasChangedDefaults, withFirstDefaults } from '../first-defaults.ts';

/**
 * Returns a function that makes a row read the same without its tenant's earlier schemas. It adds the first defaults,
 * and leaves out the values of a removed field whose name another field has taken.
 */
export function portableRows(shape: RecordShape | undefined): (row: StoredKey) => StoredKey {
  const all: readonly LabeledField[] = shape ? allFieldsOf(shape) : [];
  const hasRenames = all.some(({ apiNames }) => apiNames);
  if (!shape || !(hasRenames || hasChangedDefaults(shape))) return (row) => row;
  const keeps = ({ name, fields }: StrayMember): boolean =>
    !fields.some(({ apiNames }: LabeledField) => apiNames?.includes(name));
  const convert = (json: string): string =>
    withFirstDefaults(shape, hasRenames ? withoutStrayMembers(shape, json, keeps) : json);
  const toPortable = <Version extends StoredVersion>(version: Version): Version => ({
    ...version,
    value: version.value && new RawJson(convert(version.value.text)),
  });
  return ({ key, current }) => ({
    key,
    current: { ...toPortable(current), siblings: current.siblings.map(toPortable) },
  });
}
