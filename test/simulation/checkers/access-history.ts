import type { Entry } from '../../../src/data/service/store.ts';

/**
 * The history of the `ownership` scenario. Every value is an object with an `owner` and marks. A write adds the mark
 * `m<id>: 1`, so a state shows which writes it contains, and how often. Times come from `History.tick`.
 */
export interface AccessHistory {
  readonly writes: UserWrite[];
  readonly views: View[];
  readonly revocations: Revocation[];
}

export interface UserWrite {
  readonly id: number;
  readonly user: string;
  /** `keyspace:key`. */
  readonly key: string;
  /** The owner that the write assigns. Undefined for a deletion. */
  readonly owner: string | undefined;
  /** The marks of the state that its context came from. */
  readonly seen: readonly number[];
  /** Whether the request asks to replace versions that its context has not seen. */
  readonly replacesAll: boolean;
  readonly isMerged: boolean;
  /** Whether its context may be stale without causing a CONFLICT. */
  readonly allowsSibling: boolean;
  /** Whether a replica stored it outside consensus. It may then take effect long after it was authorized. */
  isSibling: boolean;
  /** The start of the first attempt. */
  readonly start: number;
  /** The end of the last attempt; infinite if the outcome is unknown. */
  end: number;
  status: 'ok' | 'refused' | 'unknown';
  code?: string;
}

export interface Version {
  readonly owner: string | undefined;
  /** How often each write is contained in the value. */
  readonly marks: ReadonlyMap<number, number>;
}

/** The live versions of a key in one response. */
export interface View {
  /** Undefined for the auditor, to whom no rules apply. */
  readonly user: string | undefined;
  readonly key: string;
  readonly versions: readonly Version[];
  /** The auditor reads at LINEARIZABLE. The final view is the join of all replicas after the faults. */
  readonly source: 'user' | 'auditor' | 'final';
  readonly start: number;
  readonly end: number;
}

export interface Revocation {
  readonly user: string;
  readonly start: number;
  /** Infinite until it is acknowledged. */
  end: number;
}

/** Returns an entry's versions. Rules ignore the losing variants of a merged document, so only users' views keep them. */
export function versionsOf({ keyspace, live }: Entry, source: View['source']): readonly Version[] {
  const ruled = keyspace.conflicts === 'MERGE' && source !== 'user' ? live.slice(0, 1) : live;
  return ruled.map(({ value }) => parseVersion(value!));
}

export function parseVersion(text: string): Version {
  const { owner, ...marks } = JSON.parse(text);
  const counts = Object.entries(marks).map(([name, count]) => [Number(name.slice(1)), count]);
  return { owner, marks: new Map(counts as [number, number][]) };
}

/** Returns how often a write is contained in a state. */
export function countIn({ versions }: View, { id }: UserWrite): number {
  return versions.reduce((sum, { marks }) => sum + (marks.get(id) ?? 0), 0);
}

/** Returns whether rules decide the key by its stored owner. Other keys need only a membership. */
export const isOwned = (key: string): boolean => key.includes(':docs/');

export function describeWrite({ id, user, key, owner }: UserWrite): string {
  if (owner === undefined) return `deletion ${id} of ${key} by ${user}`;
  return `${owner === user ? 'write' : `transfer to ${owner}`} ${id} of ${key} by ${user}`;
}
