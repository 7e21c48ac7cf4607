/** The store's part of `@belongsTo(mustExist: true)`. See docs/internals/references.md. */
import type { StoreError } from '../../../base/errors.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { RecordContent } from '../../models/references.ts';
import type { RecordWrite } from '../records/record-write.ts';

export interface ReferringWrite extends RecordContent {
  readonly keyspace: Keyspace;
  readonly key: PlacedKey;
  readonly plan: Plan;
  readonly record: RecordWrite | undefined;
}

/** Resolves to the error for a write that adds a reference to a missing record. Rejects if a lookup fails. */
export type CheckReferences = (write: ReferringWrite) => Promise<StoreError | undefined>;

export interface ReferenceCheck {
  load(): Promise<void>;
  /** Set by `load`. It applies only once the write is known to be allowed, and not to repeat an applied one. */
  refusal?: StoreError | undefined;
}

export function throwIfRefused(check: ReferenceCheck | undefined): void {
  if (check?.refusal) throw check.refusal;
}

export function referenceCheckOf(
  scope: { readonly keyspace: Keyspace; readonly checkReferences?: CheckReferences | undefined },
  write: Omit<ReferringWrite, 'keyspace' | 'shape'>,
): ReferenceCheck | undefined {
  const { keyspace, checkReferences } = scope;
  const shape = write.record?.shape ?? keyspace.model;
  if (!checkReferences || !shape?.references) return undefined;
  const check: ReferenceCheck = {
    async load() {
      check.refusal = await checkReferences({ ...write, keyspace, shape });
    },
  };
  return check;
}
