import type { Model, ModelSettings } from '../../../../data/models/model.ts';
import { settingsWithDefaults } from '../../../../data/metadata/keyspaces/keyspace-record.ts';
import type { ImpossibleChange, SettingChanges } from './push-plan.ts';

const immutableSettings = ['conflicts'];

/** Stands for the cluster's replication factor, which a schema does not know. */
const clusterDefault = 0;

function effectiveSettings({ settings }: Model): ModelSettings {
  const all = Object.entries(settingsWithDefaults(settings, clusterDefault));
  // A push compares the partitioner with the keyspace's, because the previous schema need not have named it.
  const compared = all.filter(([name, value]) => name !== 'partitioner' && !Array.isArray(value));
  return Object.fromEntries(compared) as ModelSettings;
}

/** A setting that is removed from the file returns to its default, except that the replication factor stays. */
export function findSettingChanges(before: Model, after: Model): SettingChanges {
  const [old, next] = [effectiveSettings(before), effectiveSettings(after)];
  const changed = Object.keys({ ...old, ...next }).filter(
    (name) =>
      old[name] !== next[name] &&
      next[name] !== clusterDefault &&
      !immutableSettings.includes(name),
  );
  return Object.fromEntries(changed.map((name) => [name, next[name] ?? null]));
}

export function findImpossibleChanges(before: Model, after: Model): readonly ImpossibleChange[] {
  const [old, next] = [effectiveSettings(before), effectiveSettings(after)];
  return immutableSettings
    .filter((name) => old[name] !== next[name])
    .map((name) => ({
      model: after.name,
      message: `The setting "${name}" of ${after.name} cannot change from ${String(old[name])} to ${String(next[name])}.`,
      hint: `Keep @model(${name}: ${String(old[name])}), or add a model with another name and copy the records to it.`,
    }));
}
