import { memoize } from '../../base/runtime/memoize.ts';

/**
 * The progress of resolving a write with an unknown outcome (docs/internals/unknown-outcomes.md).
 *
 * - `doubted`: a round did not find the write.
 * - `stands`: the write was found after all.
 * - `condemned`: no quorum read can have returned the write, so it will be fenced.
 * - `fenced`: the write is hidden permanently, wherever it appears.
 *
 * Only `fenced` is unconditional. The other stages are valid only if their ballot is in the cell's lineage.
 */
export interface Settlement {
  readonly stage: 'doubted' | 'stands' | 'condemned' | 'fenced';
  /** The state in which the write was condemned. */
  readonly trace?: SettlementTrace;
  /** The result of searching the change logs. Absent until they are conclusive. */
  readonly verdict?: 'SUPERSEDED' | 'NEVER';
  /** Set on an LWW fence that rejects further attempts but hides none, because a region may have acknowledged one. */
  readonly hidesNothing?: true;
}

/** The part of a cell's state that is needed to decide whether a condemned write was ever applied. */
export interface SettlementTrace {
  /** The highest counter seen from each actor. */
  readonly seen: Readonly<Record<string, number>>;
  /** The state's ballot, followed by its lineage (see paxos/lineage). */
  readonly line: readonly number[];
}

export type Attempts = readonly (readonly [actor: string, counter: number])[];

/** The stored outcome of a write with an idempotency key, used to respond to retries. */
export interface OutcomeRecord {
  /** Hash of the arguments. Reusing the idempotency key with different arguments is an error. */
  readonly fingerprint: string;
  readonly applied: boolean;
  /** Consensus writes only: the number of live versions that the write replaced without having seen them. */
  readonly overwritten?: number;
  /** µs since 1970. */
  readonly atUs: number;
  /** Consensus writes only: the ballot that carries this record. The record is void if that ballot loses. */
  readonly ballot?: number;
  /** The sorted dots of all attempts of a put, or of a provisional LWW write. See `attempts` and `provisional`. */
  readonly minted?: Attempts;
  /**
   * Like `minted`, for a document update (see merging/duplicates). It is a separate field because older releases hide a
   * whole version based on `minted`, and a document version also contains other writes.
   */
  readonly edited?: Attempts;
  /** Set if another region may have acknowledged an attempt of its own. See `record-retention`. */
  readonly regional?: true;
  /** Set if the idempotency key was used concurrently with different arguments. Retries of both are rejected. */
  readonly disputed?: true;
  /** Present only in the record stored under `settlementId`. */
  readonly settlement?: Settlement;
  /** The ballot's lineage, in the record stored under `lineageRecordId`. */
  readonly lineage?: readonly number[];
}

export function settlementId(writeId: string): string {
  return `settlement ${writeId}`;
}

/** The ID of the record that holds the lineage while the cell has no consensus version. */
export const lineageRecordId = 'line';

/** Returns the dots of a write's attempts. Empty for consensus writes, plain deletions and most LWW writes. */
export function attemptsOf({ minted, edited }: OutcomeRecord): Attempts {
  return minted ?? edited ?? [];
}

export function settlementOf(
  { outcomes }: { readonly outcomes?: Outcomes },
  writeId: string,
): OutcomeRecord | undefined {
  return outcomes?.get(settlementId(writeId));
}

/** A fenced write is never acknowledged. */
export function isFenced(cell: { readonly outcomes?: Outcomes }, writeId: string): boolean {
  return settlementOf(cell, writeId)?.settlement?.stage === 'fenced';
}

export function isHiddenByFence(cell: { readonly outcomes?: Outcomes }, writeId: string): boolean {
  const settlement = settlementOf(cell, writeId)?.settlement;
  return settlement?.stage === 'fenced' && !settlement.hidesNothing;
}

/** Reports whether a gateway has started to resolve the write and may still fence it. */
export function isBeingResolved(cell: { readonly outcomes?: Outcomes }, writeId: string): boolean {
  const stage = settlementOf(cell, writeId)?.settlement?.stage;
  return stage === 'doubted' || stage === 'condemned';
}

export function hasPendingResolution({ outcomes }: { readonly outcomes?: Outcomes }): boolean {
  return [...(outcomes?.values() ?? [])].some(
    ({ settlement }) => settlement?.stage === 'doubted' || settlement?.stage === 'condemned',
  );
}

/** Retries of such a write are rejected. A fenced write counts as NEVER until it is known to be SUPERSEDED. */
export function isResolvedAsNever(
  cell: { readonly outcomes?: Outcomes },
  writeId: string,
): boolean {
  return (
    isFenced(cell, writeId) && settlementOf(cell, writeId)?.settlement?.verdict !== 'SUPERSEDED'
  );
}

/** Counts settlement records at any stage. */
export function countFences(outcomes: Outcomes | undefined): number {
  let count = 0;
  for (const { settlement } of outcomes?.values() ?? []) if (settlement) count += 1;
  return count;
}

/**
 * A key's outcome records, by ID. They are replicated as part of the cell: if a version could reach another proposer
 * without its record, a retry could apply twice.
 */
export type Outcomes = ReadonlyMap<string, OutcomeRecord>;

export const noOutcomes: Outcomes = new Map();

/** The maximum number of settlement records per key. At the limit, no further write can be fenced. */
export const maxFences = 1_000;

export function isIdempotencyRecord({ settlement, lineage }: OutcomeRecord): boolean {
  return !settlement && !lineage;
}

/** Encodes records canonically, as a JSON object with sorted IDs. Returns '' if there are none. */
export function encodeOutcomes(outcomes: Outcomes | undefined): string {
  return outcomes?.size ? encodeRecords(outcomes) : '';
}

/** Builds no object, for which V8 would create a hidden class with each new ID. */
const encodeRecords = memoize((outcomes: Outcomes): string => {
  const encode = (id: string) => `${JSON.stringify(id)}:${JSON.stringify(outcomes.get(id))}`;
  return `{${[...outcomes.keys()].sort().map(encode).join()}}`;
});

export function decodeOutcomes(text: string): Outcomes {
  if (text === '') return noOutcomes;
  return new Map(Object.entries(JSON.parse(text) as Record<string, OutcomeRecord>));
}
