import type { Clock } from '../../../../base/runtime/clock.ts';
import type { Destination } from '../import/destination.ts';
import type { Spool } from '../import/spool.ts';
import type { Version } from '../import/versions.ts';

export interface KeyRef {
  readonly keyspace: string;
  readonly key: string;
}

/** A keyspace's name cannot contain a slash, so the result is unambiguous. */
export function idOf({ keyspace, key }: KeyRef): string {
  return `${keyspace}/${key}`;
}

export function refOf(id: string): KeyRef {
  const slash = id.indexOf('/');
  return { keyspace: id.slice(0, slash), key: id.slice(slash + 1) };
}

/** One key that an import, a seed or a revert plans to write. */
export interface Change extends KeyRef {
  /** Absent in a revert. */
  readonly line?: number;
  /** Oldest first. Empty for a deletion. */
  readonly versions: readonly Version[];
  readonly stored: readonly Version[];
}

/** A key that must be written before a change, or in one transaction with it. */
export interface Need {
  readonly on: KeyRef;
  /** Why the change cannot be written otherwise. */
  readonly problem: string;
  /** The field or index at fault. */
  readonly subject: string;
  /** Set if no write of the plan can meet the need. */
  readonly isUnmet?: boolean;
  /** Set if the change is written anyway. */
  readonly isOptional?: boolean;
  /** Set if only `mustExist` requires the order, so that a cycle can be written with `allowOrphans`. */
  readonly isDeferrable?: boolean;
  /** Set if the key is a deleted parent, whose `onDelete` would undo a change that is written first. */
  readonly isAtRisk?: boolean;
  /** The stored name of the reference to such a parent, if the change can be written without it at first. */
  readonly clearable?: string | undefined;
  /** Set if the key may always be written later. */
  readonly isUnordered?: boolean;
}

/** Needs, each with the ID of its change. */
export type Needs = AsyncIterable<readonly [id: string, need: Need]>;

export interface CheckContext {
  readonly command: 'import' | 'seed' | 'revert';
  readonly destinationOf: (keyspace: string) => Promise<Destination>;
  /** From `--allow-orphans`. */
  readonly allowsOrphans: boolean;
  readonly spool: Spool;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}
