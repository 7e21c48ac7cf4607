import { badInput } from '../../../base/errors.ts';
import type { Keyspace, KeyspaceSettings } from './keyspace.ts';

/** Returns true if the keyspace stores a model, or has a name under which a push could give it one. */
export function mayHaveModel({ model, name }: Keyspace): boolean {
  return model !== undefined || /^[A-Z]\w*$/.test(name);
}

/** Throws BAD_USER_INPUT if the settings of a model's keyspace would change outside a push. */
export function checkModelSettingsKept(
  name: string,
  before: KeyspaceSettings,
  after: KeyspaceSettings,
): void {
  if (!before.model) return;
  const names = Object.keys({ ...before, ...after }) as (keyof KeyspaceSettings)[];
  // Like the copies, the leader region belongs to the deployment rather than to the model.
  const changed = names.find(
    (key) => key !== 'leaderRegion' && JSON.stringify(before[key]) !== JSON.stringify(after[key]),
  );
  if (changed === undefined) return;
  const directive = changed === 'rules' ? '@allow' : '@model';
  throw badInput(
    `Cannot change ${changed} of keyspace "${name}", because it stores a model. Change the model's ${directive} in the schema file, and run "quorate push".`,
    changed,
  );
}

export function checkNotModel(name: string, { model }: KeyspaceSettings): void {
  if (!model) return;
  throw badInput(
    `Cannot drop keyspace "${name}", because it stores a model. Remove the model from the schema file, run "quorate push --force", and then drop the keyspace.`,
    'name',
    { value: name },
  );
}

export function checkNotModelIndex(
  keyspace: string,
  { modelIndexes }: KeyspaceSettings,
  index: string,
): void {
  if (!modelIndexes?.includes(index)) return;
  throw badInput(
    `Cannot drop index "${index}", because model ${keyspace} declares it. Remove its @index or @unique from the schema file, and run "quorate push --force".`,
    'name',
    { value: index },
  );
}
