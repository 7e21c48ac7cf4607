/** The operations that the rules must allow for a write. They are listed under "Operations" in docs/reference/rules.md. */
import type { Edit } from '../../../replication/merging/edit.ts';
import type { Operation } from '../../../data/rules/rule.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import type { WriteOptions } from '../../../data/service/store.ts';
import type { Denied } from '../denial.ts';

/** A write to one key. `value` is null for a deletion, and undefined for a partial update. */
export interface IntendedWrite extends WriteOptions {
  readonly key: string;
  readonly value: string | null | undefined;
  readonly changes?: readonly Edit[];
  /** True if the result can reveal something about the stored value, as that of a CAS does. */
  readonly isConditional?: boolean;
  /** Returns whether the request repeats one that was applied. Default: the key has a record of the idempotency key. */
  readonly isRetry?: () => Promise<boolean>;
}

/** The state that a write finds. A key is `expiring` if any of its live versions has an expiry. */
export type KeyState = 'absent' | 'permanent' | 'expiring';

export interface Requirement {
  readonly operation: Operation;
  /** Explains a denial, if the user would not expect the write to need this operation. */
  readonly advice?: string;
}

export const requirements = {
  create: { operation: 'CREATE' },
  update: { operation: 'UPDATE' },
  /** Setting an expiry schedules a deletion. */
  expire: { operation: 'DELETE', advice: 'A write with "ttlSeconds" also requires DELETE.' },
  /** Postponing an expiry amounts to creating the key again. */
  extend: {
    operation: 'CREATE',
    advice: 'Changing the expiry of a key also requires CREATE. Pass "keepExpiry: true".',
  },
} as const satisfies Record<string, Requirement>;

/** Returns what a write that leaves a value requires, in the order of checking. A deletion requires only DELETE. */
export function requirementsOf(
  write: IntendedWrite,
  state: KeyState,
  { defaultTtlSeconds }: Keyspace,
): readonly Requirement[] {
  const { create, update, expire, extend } = requirements;
  const hasTtl = write.ttlSeconds !== undefined;
  if (state === 'absent') return hasTtl ? [create, expire] : [create];
  if (write.keepExpiry === true) return [update];
  if (state === 'permanent') return hasTtl ? [update, expire] : [update];
  if (hasTtl) return [update, expire, extend];
  // A partial update inherits the expiry, and a keyspace's default is meant to restart with every write.
  const removesExpiry = write.value !== undefined && defaultTtlSeconds === undefined;
  return removesExpiry ? [update, extend] : [update];
}

export type Reason = Pick<Denied, 'advice' | 'field'>;

export function deniedWrite({ key, value }: IntendedWrite, { advice, field }: Reason = {}): Denied {
  return value === null ? { action: 'delete', key } : { action: 'write', key, advice, field };
}
