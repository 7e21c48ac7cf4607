import { requestedBound } from '../../data/service/cache/bound.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import { levels, type LevelName } from '../../data/metadata/levels.ts';
import type { Call } from '../../data/service/store.ts';
import { StoreError } from '../../base/errors.ts';

export function checkLevel(allowed: readonly LevelName[], name: LevelName): void {
  if (!allowed.includes(name)) throw levelNotAllowedError(allowed, name);
}

/**
 * Checks the requested level, or the keyspace's default, against the tenant's allowed levels. An explicit replica count
 * is treated as the level that needs that many replicas. Throws LEVEL_NOT_ALLOWED.
 */
export function checkRequestedLevel(
  allowed: readonly LevelName[],
  call: Pick<Call, 'options' | 'allowsDefaultBound'>,
  target: { readonly keyspace: Keyspace; readonly side: 'read' | 'write' },
): void {
  const { keyspace, side } = target;
  const defaultLevel = side === 'read' ? keyspace.defaultReadLevel : keyspace.defaultWriteLevel;
  const bound = side === 'read' ? requestedBound(keyspace, call) : undefined;
  if (bound) {
    checkLevel(allowed, bound.level);
    // A small bound makes every read a quorum read. In a LEADER keyspace a bounded read needs only ONE.
    const isFollowerRead = keyspace.replication === 'LEADER' && bound.level === 'ONE';
    return isFollowerRead ? undefined : checkLevel(allowed, bound.fillLevel);
  }
  const { level: named, replicas } = call.options;
  if (replicas === undefined) return checkLevel(allowed, named ?? defaultLevel);
  const n = keyspace.replicationFactor;
  const equivalentLevels = (['ONE', 'QUORUM', 'ALL'] as const).filter((name) => {
    const level = levels[name];
    return (side === 'read' ? level.readNeed(n) : level.writeNeed(n)) === replicas;
  });
  if (!equivalentLevels.some((name) => allowed.includes(name)))
    throw levelNotAllowedError(allowed, `replicas: ${replicas}`);
}

function levelNotAllowedError(allowed: readonly LevelName[], requested: string): StoreError {
  const message = `The tenant's quota does not allow ${requested}. Allowed consistency levels: ${allowed.join(', ')}.`;
  return new StoreError('LEVEL_NOT_ALLOWED', message, { asked: requested, allowed: [...allowed] });
}
