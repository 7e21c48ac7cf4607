import { RequestError, type Send } from '../api/client.ts';
import {
  LatestKeyspaceSettingsDocument,
  UpdateKeyspaceDocument,
  type KeyspaceSettingsFragment,
} from '../api/operations.generated.ts';
import { mergeEdits, toUpdateInput, valuesOf } from './settings-input.ts';
import type { SettingName, Values } from './settings.ts';

export interface SettingsDraft {
  /** The keyspace as the administrator has seen it. */
  readonly base: KeyspaceSettingsFragment;
  readonly values: Values;
  /** The edited settings that someone else changed first. */
  readonly conflicts: readonly SettingName[];
}

const maxAttempts = 3;

/**
 * Saves the edited settings, and keeps what others have changed meanwhile. If they changed the same settings, it saves
 * nothing and returns a draft that is based on their version. Throws RequestError.
 */
export async function saveSettings(
  send: Send,
  draft: SettingsDraft,
  attempt = 1,
): Promise<SettingsDraft | undefined> {
  const { name, version } = draft.base;
  const base = valuesOf(draft.base);
  const input = { ...toUpdateInput(base, draft.values), expectedVersion: version };
  try {
    await send(UpdateKeyspaceDocument, { name, input });
    return undefined;
  } catch (error) {
    const isConflict = error instanceof RequestError && error.code === 'CONFLICT';
    if (!isConflict || attempt === maxAttempts) throw error;
  }
  // The list is read from a majority, whereas a single keyspace may come from the gateway's cache.
  const { keyspaces } = await send(LatestKeyspaceSettingsDocument, {});
  const latest = keyspaces.find((keyspace) => keyspace.name === name);
  if (!latest) throw new RequestError('KEYSPACE_NOT_FOUND', `Keyspace "${name}" no longer exists.`);
  const merged = { base: latest, ...mergeEdits(base, draft.values, valuesOf(latest)) };
  return merged.conflicts.length > 0 ? merged : saveSettings(send, merged, attempt + 1);
}
