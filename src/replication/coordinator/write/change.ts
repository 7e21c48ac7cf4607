import {
  withOutcome,
  type Cell,
  type Dependency,
  type Seen,
  type Sibling,
} from '../../causality/cell.ts';
import type { Attempts } from '../../causality/outcomes.ts';
import type { TypeAt } from '../../merging/counter-limits.ts';
import type { Confirmed } from '../../merging/document.ts';
import type { Edit } from '../../merging/edit.ts';
import type { Basis } from '../../merging/put.ts';

/**
 * The constraints on a document that is a model's record. Each method gets JSON text, or null for an absent document,
 * and throws a `StoreError` to refuse the write.
 */
export interface DocumentSchema {
  /** The fields that no write can change. */
  readonly fixedFields?: readonly string[];
  /** The fields that a gateway sets to the time of the write. */
  readonly timeFields?: readonly string[];
  readonly typeAt?: TypeAt;
  /** If true, the write deletes the record that `checkBefore` has found, even if its first read missed it. */
  readonly deletesRecord?: boolean;
  /** If true, the write creates a record that has nothing to do with a former one under its ID. */
  readonly startsRecord?: boolean;
  /** If true, clients choose the IDs, so another record can take this one's ID. */
  readonly hasChosenId?: boolean;
  /** Set if all records under one ID are the same record, which an upsert can renew. */
  readonly renewable?: {
    /** The paths of embedded objects. */
    readonly objects: readonly string[];
    /** The paths of the time of creation. */
    readonly earliest: readonly string[];
  };
  /** Returns whether the object that contains this path must have it. */
  readonly isRequired?: (path: string) => boolean;
  /** Set if the edits depend on the document. With `renews`, they write its root again. */
  readonly upsert?:
    | { readonly renews: boolean; readonly editsFor: (before: string | null) => readonly Edit[] }
    | undefined;
  /** `isRetry` is true if the cell has a record of this write, possibly from a proposal that lost. */
  checkBefore(before: string | null, isRetry: boolean): void;
  completeEdits(before: string | null, edits: readonly Edit[]): readonly Edit[];
  checkResult(before: string | null, after: string): void;
  /** Returns the part of the value that counts toward the limit on its size. */
  countedText?(value: string, limit: number, before: string | null): string;
}

export interface MergingChange {
  /** The edits to apply, or 'PUT' if `Change.value` is the whole document. */
  readonly edits: readonly Edit[] | 'PUT';
  /** The state that the writer of a put had read. */
  readonly basis: Basis | undefined;
  /** If true, a put replaces the whole document, including parts that its writer has not seen. */
  readonly isWhole?: boolean;
  /** If true, the write is an attempt of the only creation that the key can have. See `creationDot`. */
  readonly isOnlyCreation?: boolean;
  /** If true, a replica that the write does not reach may hold another record under this key. */
  readonly mayBeUsed?: boolean;
  /** If true, an expired document is cleared only after a quorum read. */
  readonly verifiesExpiry?: boolean;
  /** The result of a quorum read, if the minting replica's own state was not enough. */
  readonly found?: Cell;
  /** Lets the write drop the subtotals of a record's counters. See `confirm-generation`. */
  readonly confirmed?: Confirmed;
  /** If set, the document exists only while its root object does. See `hasRoot`. */
  readonly schema?: DocumentSchema;
  /** Like `DocumentSchema.checkResult`, for a limit of the writer's role. */
  readonly checkLists?: DocumentSchema['checkResult'] | undefined;
  /** Called when a version is built without the document's parts. */
  readonly onPlain?: () => void;
  readonly maxValueBytes: number;
  /** The number of replicas, each of which can have a version for one merge. */
  readonly copies?: number;
  readonly keyspace: string;
}

/** A version to be written, before it has a dot. */
export interface Change {
  readonly writeId: string;
  /** The exact JSON text, or null for a tombstone. */
  readonly value: string | null;
  readonly seen: Seen;
  readonly expiresAtMs?: number | undefined;
  /** An existing key keeps its expiry; `expiresAtMs` then applies only to a new one. */
  readonly keepExpiry?: true | undefined;
  readonly dependencies?: readonly Dependency[] | undefined;
  readonly dependsOnQuorum?: Sibling['dependsOnQuorum'];
  /** Set if the write has an idempotency key. A second write with this ID changes nothing. */
  readonly retryable?: { readonly id: string; readonly fingerprint: string } | undefined;
  /** Set with `retryable` if the key has regions, each of which may acknowledge an attempt. */
  readonly isRegional?: true;
  /** Set with `isRegional` if an LWW write's look-up can miss an earlier attempt. See causality/provisional. */
  readonly isProvisional?: true;
  /** Set if the writer may not overflow an index: the version of the catalog that its lists were checked for. */
  readonly listsCheckedFor?: number;
  /** Set if the write is the only one of a transaction. */
  readonly transaction?: string;
  /** If set, the change only gives the version with this dot a new one. See `renew`. */
  readonly renews?: Sibling['dot'];
  /** The state that the minting replica probably holds. A wrong guess costs a round trip. */
  readonly guess?: Cell | undefined;
  /** Set in MERGE keyspaces, where the value is computed when the dot is minted. */
  readonly merging?: MergingChange;
  /** Returns an error if the change must not build on this state of the key. */
  readonly checkCell?: (cell: Cell) => Error | undefined;
  /** Set for a deletion that may get `deletesNothing`: the state that was read before it, if any. */
  readonly parentState?: Cell;
  /** The write is rejected if the cell would exceed this many versions. */
  readonly maxSiblings: number;
}

export function withIdempotencyRecord(
  cell: Cell,
  change: Change,
  atUs: number,
  dot?: Attempts[number],
): Cell {
  if (!change.retryable) return cell;
  const { id, fingerprint } = change.retryable;
  const record = { fingerprint, applied: true, atUs };
  const regional = change.isRegional && { regional: change.isRegional };
  if (dot && change.merging)
    return withOutcome(cell, id, { ...record, edited: [dot], ...regional });
  // A duplicate deletion adds no value, so its attempts need tracking only if it wins by its stamp.
  const isTracked = dot && (change.value !== null || change.isProvisional);
  return withOutcome(cell, id, isTracked ? { ...record, minted: [dot], ...regional } : record);
}

/** Reports whether the change's idempotency key was also used with different arguments. */
export function isDisputed(cell: Cell, { retryable }: Pick<Change, 'retryable'>): boolean {
  const record = retryable && cell.outcomes?.get(retryable.id);
  return (
    record !== undefined &&
    (record.disputed === true || record.fingerprint !== retryable?.fingerprint)
  );
}

export function versionOf(change: Change, mint: { dot: Sibling['dot']; nowUs: number }): Sibling {
  return { dot: mint.dot, ...contentOf(change, mint.nowUs) };
}

export function contentOf(change: Change, nowUs: number): Omit<Sibling, 'dot'> {
  return {
    writeId: change.writeId,
    writtenAtUs: nowUs,
    value: change.value,
    ...(change.expiresAtMs === undefined ? {} : { expiresAtMs: change.expiresAtMs }),
    ...(change.dependencies?.length ? { dependencies: change.dependencies } : {}),
    ...(change.dependsOnQuorum ? { dependsOnQuorum: change.dependsOnQuorum } : {}),
    ...(change.transaction === undefined ? {} : { transaction: change.transaction }),
  };
}
