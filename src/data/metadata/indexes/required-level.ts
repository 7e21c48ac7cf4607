import { badInput } from '../../../base/errors.ts';
import { isEnforced, type IndexInput } from './catalog-changes.ts';
import type { Index } from './index-record.ts';
import type { KeyspaceSettings } from '../keyspaces/keyspace.ts';
import { levels } from '../levels.ts';
import { policies } from '../policies.ts';

type Settings = Pick<KeyspaceSettings, 'minimumWriteLevel' | 'conflicts'>;

/** Throws BAD_USER_INPUT if the index is unique and the keyspace accepts ordinary writes, which cannot see a claim. */
export function checkLevelForUnique(keyspace: string, settings: Settings, input: IndexInput): void {
  const { minimumWriteLevel, conflicts } = settings;
  if (!input.unique || levels[minimumWriteLevel].route === 'consensus') return;
  const advice = policies[conflicts].consensus
    ? `Run "quorate keyspace update ${keyspace} --minimum-write-level LINEARIZABLE" first.`
    : `A keyspace with conflicts: ${conflicts} does not support that level; use one with SIBLINGS or MERGE.`;
  const message = `Cannot create unique index "${input.name}": keyspace "${keyspace}" must have minimumWriteLevel LINEARIZABLE; got ${minimumWriteLevel}. ${advice}`;
  throw badInput(message, 'unique', { value: minimumWriteLevel });
}

/** Throws BAD_USER_INPUT if the new settings allow ordinary writes to a keyspace with a unique index. */
export function checkLevelKept(
  keyspace: string,
  { minimumWriteLevel }: Settings,
  indexes: readonly Index[] = [],
): void {
  const index = indexes.find(isEnforced);
  if (!index || levels[minimumWriteLevel].route === 'consensus') return;
  const message = `Cannot lower minimumWriteLevel of keyspace "${keyspace}" to ${minimumWriteLevel}: unique index "${index.name}" requires LINEARIZABLE. Run "quorate index drop ${keyspace} ${index.name}" first.`;
  throw badInput(message, 'minimumWriteLevel', { value: minimumWriteLevel });
}
