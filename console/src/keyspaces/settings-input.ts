import type {
  CreateKeyspaceInput,
  KeyspaceSettingsFragment,
  UpdateKeyspaceInput,
} from '../api/operations.generated.ts';
import {
  applies,
  settingNames,
  settings,
  valuesFrom,
  type SettingName,
  type Values,
} from './settings.ts';

export type Problems = Readonly<Partial<Record<SettingName | 'name', string>>>;

/** Returns the form values of a keyspace. While its copies are changing, they are those that it will reach. */
export function valuesOf(keyspace: KeyspaceSettingsFragment): Values {
  const current = {
    ...keyspace,
    replicationFactor: keyspace.targetReplicationFactor ?? keyspace.replicationFactor,
    regions: (keyspace.targetRegions ?? keyspace.regions)
      .map(({ region, copies }) => `${region}=${copies}`)
      .join(', '),
    splitKeys: '',
  };
  return valuesFrom((name) => String(current[name] ?? ''));
}

const regionPattern = /^([^\s=]+)\s*=\s*(\d{1,9})$/;

function regionParts(text: string): readonly string[] {
  return text
    .split(',')
    .map((part) => part.trim())
    .filter(Boolean);
}

/** Finds text that cannot be sent. The gateway checks ranges and combinations. */
export function findProblems(values: Values, mode: 'create' | 'update'): Problems {
  const problemOf = (name: SettingName): string | undefined => {
    const { kind, ifEmpty } = settings[name];
    const text = values[name].trim();
    if (kind === 'regions' && !regionParts(text).every((part) => regionPattern.test(part)))
      return 'Write each region with its number of copies, such as eu=3, us=2.';
    if (kind !== 'number' || /^\d{1,9}$/.test(text)) return undefined;
    const isOptional = ifEmpty !== undefined && (mode === 'create' || name !== 'replicationFactor');
    return text === '' && isOptional ? undefined : 'Enter a whole number of up to 9 digits.';
  };
  const problems = settingNames
    .filter((name) => applies(name, values))
    .map((name) => [name, problemOf(name)] as const);
  return Object.fromEntries(problems.filter(([, problem]) => problem !== undefined));
}

/** Converts valid text to its API value. Empty text becomes the value that clears the setting. */
function parse(name: SettingName, text: string): unknown {
  switch (settings[name].kind) {
    case 'boolean':
      return text === 'true';
    case 'number':
      return Number(text);
    case 'lines':
      return text.split('\n').filter(Boolean);
    case 'regions':
      return regionParts(text).map((part) => {
        const [, region, copies] = regionPattern.exec(part) ?? [];
        return { region, copies: Number(copies) };
      });
    case 'choice':
    case 'text':
      return text.trim();
  }
}

function toInput(names: readonly SettingName[], values: Values): object {
  return Object.fromEntries(names.map((name) => [name, parse(name, values[name])]));
}

export function toCreateInput(name: string, values: Values): CreateKeyspaceInput {
  const isSet = (setting: SettingName): boolean =>
    values[setting].trim() !== '' &&
    !(setting === 'defaultTtlSeconds' && Number(values[setting]) === 0);
  const names = settingNames.filter((setting) => applies(setting, values) && isSet(setting));
  return { name, ...toInput(names, values) };
}

function differs(name: SettingName, a: Values, b: Values): boolean {
  return JSON.stringify(parse(name, a[name])) !== JSON.stringify(parse(name, b[name]));
}

export function editedSettings(base: Values, edited: Values): readonly SettingName[] {
  return settingNames.filter((name) => applies(name, edited) && differs(name, base, edited));
}

/** Returns only the edited settings, and those that the gateway requires with them. */
export function toUpdateInput(base: Values, edited: Values): UpdateKeyspaceInput {
  const input: UpdateKeyspaceInput = toInput(editedSettings(base, edited), edited);
  return {
    ...input,
    ...(input.replication === 'LEADER' && { minimumWriteLevel: 'LINEARIZABLE' }),
    ...(input.regions?.length === 0 && { replicationFactor: Number(edited.replicationFactor) }),
  };
}

/** Applies the edits to newer settings. `conflicts` lists the settings that both sides changed to different values. */
export function mergeEdits(
  base: Values,
  edited: Values,
  latest: Values,
): { readonly values: Values; readonly conflicts: readonly SettingName[] } {
  const names = editedSettings(base, edited);
  const values = valuesFrom((name) => (names.includes(name) ? edited : latest)[name]);
  // Regions also replace the replication factor.
  const isChanged = (name: SettingName): boolean =>
    differs(name, base, latest) ||
    (name === 'regions' && differs('replicationFactor', base, latest));
  const isConflict = (name: SettingName): boolean =>
    differs(name, edited, latest) && (isChanged(name) || !applies(name, values));
  return { values, conflicts: names.filter(isConflict) };
}

/** Formats a setting for reading. */
export function describe(name: SettingName, values: Values): string {
  const { kind, ifEmpty = '' } = settings[name];
  if (kind === 'boolean') return values[name] === 'true' ? 'On' : 'Off';
  return values[name] || ifEmpty;
}
