import { invalidSetting } from './invalid-setting.ts';
import { levels } from '../levels.ts';
import type { KeyspaceSettings } from './keyspace.ts';

export const stalenessLimitMs = 3_600_000;

/** Throws BAD_USER_INPUT if the keyspace's default level cannot be combined with its default bound. */
export function checkDefaultBound(name: string, settings: KeyspaceSettings): void {
  const { defaultMaxStalenessMs, defaultReadLevel } = settings;
  if (!defaultMaxStalenessMs || levels[defaultReadLevel].route !== 'consensus') return;
  throw invalidSetting(
    name,
    'defaultMaxStalenessMs',
    `${defaultReadLevel} reads cannot be stale. Set defaultMaxStalenessMs to 0, or choose another defaultReadLevel.`,
  );
}
