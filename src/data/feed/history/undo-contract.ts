/** The arguments and results of the two searches that serve a revert to a time. */
import type { Sibling } from '../../../replication/causality/cell.ts';

export interface WritesSinceArguments {
  /** In ms since 1970. */
  readonly timeMs: number;
  readonly prefix?: string | null | undefined;
  readonly keys?: readonly string[] | null | undefined;
  readonly after?: string | null | undefined;
}

/** A write as one replica logged it. */
export interface LoggedWrite {
  readonly key: string;
  readonly replica: string;
  /** The number of the log row. Null for a transaction's intent, which may never commit. */
  readonly row: number | null;
  readonly writtenAtUs: number;
  /** Whether the key did not exist afterward. */
  readonly deleted: boolean;
  readonly transactionId: string | null;
}

export interface WritePage {
  readonly writes: readonly LoggedWrite[];
  /** Null on the last page. Only that page has the other fields. */
  readonly endCursor: string | null;
  readonly unreadReplicas: readonly string[];
  readonly problem: string | null;
}

/** Asks for a key's state before some writes. */
export interface PastKey {
  readonly key: string;
  /** For each replica that has one, its first row with a version after `timeUs`. Without a time, the row since which the key is deleted there. */
  readonly rows: readonly { readonly replica: string; readonly row: number }[];
  readonly timeUs?: number | null | undefined;
  /** The times of the key's intents that precede `timeUs`, but whose transactions locked other keys after it. */
  readonly laterIntentsUs?: readonly number[] | null | undefined;
}

export interface PastEntry {
  readonly key: string;
  /** Oldest first, with those that have expired. Empty if the key did not exist, and null if that is unknown. */
  readonly versions: readonly Sibling[] | null;
}
