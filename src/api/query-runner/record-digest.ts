/**
 * Identifies the records that a USER's result depends on but does not show, if the rules look something up for them. See
 * "Brief access" in docs/internals/client.md.
 */
import { hash } from 'node:crypto';
import { memoize } from '../../base/runtime/memoize.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import type { Entry } from '../../data/service/store.ts';
import { ruleSetOf } from '../../security/access/rule-sets.ts';

export interface Digested {
  /** The sum of the records' digests, or 0 if there are none. */
  readonly digest?: number;
}

const looksUp = memoize((keyspace: Keyspace) =>
  ruleSetOf(keyspace).some(
    ({ allow, condition }) => allow.includes('READ') && !!condition?.lookups.length,
  ),
);

/** It has 32 bits, so that the sum of a million is exact. */
export function recordDigest({ keyspace, key, live }: Entry): number {
  if (!looksUp(keyspace)) return 0;
  const writes = live.map(({ writeId, writtenAtUs }) => `${writeId} ${writtenAtUs}`);
  return Number.parseInt(hash('sha256', `${writes.join()} ${key}`).slice(0, 8), 16);
}
