/**
 * How far the question is settled what became of a write (docs/design/unknown-outcomes.md).
 *
 * - `doubted`: a round did not see it, and proposes that it never took place.
 * - `stands`: it was seen since; the doubt is lifted.
 * - `condemned`: no reader can have been shown it since it was doubted; it will be fenced.
 * - `fenced`: no reader is shown it any more, wherever it turns up. The only stage that is a fact of
 *   its own: the others count in the line of their ballot, and in rounds only.
 */
export interface Settlement {
  readonly stage: 'doubted' | 'stands' | 'condemned' | 'fenced';
  /** What the round that condemned it stood on. */
  readonly trace?: SettlementTrace;
  /** What the logs of the replicas said; absent while they could not tell. */
  readonly verdict?: 'SUPERSEDED' | 'NEVER';
}

/** The state in which a write was condemned, as far as it tells what became of the write. */
export interface SettlementTrace {
  /** By actor, the last event that had been seen. */
  readonly seen: Readonly<Record<string, number>>;
  /** See `Sibling.lineage`; the ballot of the state comes first. */
  readonly line: readonly number[];
}

export type Attempts = readonly (readonly [actor: string, counter: number])[];

/** What became of one write that carried an idempotency key; a retry is answered from it. */
export interface OutcomeRecord {
  /** Hash of the arguments: the same key with other arguments is a mistake, not a retry. */
  readonly fingerprint: string;
  readonly applied: boolean;
  /** For a consensus write: how many live versions it replaced unseen, if any. */
  readonly overwritten?: number;
  /** µs since 1970. */
  readonly atUs: number;
  /**
   * For a consensus write: the ballot of the cell that carries this record. If that ballot lost to
   * a later one, the record is void too. Ordinary writes have no ballot here: what they minted
   * stays.
   */
  readonly ballot?: number;
  /** The dots of its attempts, sorted; of puts, where versions are kept side by side. See `attempts`. */
  readonly minted?: Attempts;
  /** The same key came with other arguments elsewhere: neither caller is told that it was its own. */
  readonly disputed?: true;
  /** Of `settlementId`: the record says this, and nothing about a retry. */
  readonly settlement?: Settlement;
  /** Of `lineId`: what the ballot follows, in a cell that has no consensus version to say so. */
  readonly lineage?: readonly number[];
}

/** Under which id the settlement of a write is recorded. */
export function settlementId(writeId: string): string {
  return `settlement ${writeId}`;
}

/** Under which id a cell without a consensus version tells the line of its ballot. */
export const lineId = 'line';

export function settlementOf(
  { outcomes }: { readonly outcomes?: Outcomes },
  writeId: string,
): OutcomeRecord | undefined {
  return outcomes?.get(settlementId(writeId));
}

/** Whether the write is fenced: whatever turns up of it is not shown, and not acknowledged. */
export function isFenced(cell: { readonly outcomes?: Outcomes }, writeId: string): boolean {
  return settlementOf(cell, writeId)?.settlement?.stage === 'fenced';
}

/** Whether a gateway has begun to settle the write, and it may yet be fenced. */
export function isUnsettled(cell: { readonly outcomes?: Outcomes }, writeId: string): boolean {
  const stage = settlementOf(cell, writeId)?.settlement?.stage;
  return stage === 'doubted' || stage === 'condemned';
}

/** Whether a gateway has begun to settle any write of the cell. */
export function isBeingSettled({ outcomes }: { readonly outcomes?: Outcomes }): boolean {
  return [...(outcomes?.values() ?? [])].some(
    ({ settlement }) => settlement?.stage === 'doubted' || settlement?.stage === 'condemned',
  );
}

/** Whether a retry of the write must be refused: it was fenced, and not because it was replaced. */
export function wasNever(cell: { readonly outcomes?: Outcomes }, writeId: string): boolean {
  return (
    isFenced(cell, writeId) && settlementOf(cell, writeId)?.settlement?.verdict !== 'SUPERSEDED'
  );
}

/** How many writes are fenced, or being settled. */
export function fencesOf(outcomes: Outcomes | undefined): number {
  let count = 0;
  for (const { settlement } of outcomes?.values() ?? []) if (settlement) count += 1;
  return count;
}

/**
 * The records of one key, by write id. They are part of the cell and travel with it, because a
 * record that stayed behind when its version was carried on by another proposer would let a retry
 * apply twice.
 */
export type Outcomes = ReadonlyMap<string, OutcomeRecord>;

export const noOutcomes: Outcomes = new Map();

/**
 * Retries are answered for ten minutes; kept a little longer, so that no clock's skew cuts that
 * short.
 */
const keptUs = 15 * 60 * 1_000_000;

/** So many idempotency keys are remembered of one key; of more, the latest. */
export const outcomesMax = 1_000;

/** The longest that a request may take: what is younger may still be under way, and is not forgotten. */
export const youngUs = 30 * 1_000_000;

/** More fences than this, and no further write of the key can be settled. */
export const fencesMax = 1_000;

/**
 * For how long the next idempotency key must wait: until then it would drive one out that is younger than
 * `youngUs`. 0 where there is room.
 */
export function waitForRoomMs(outcomes: Outcomes | undefined, nowUs: number): number {
  if (!outcomes || outcomes.size < outcomesMax) return 0;
  const times = [...outcomes.values()].filter(isRetry).map(({ atUs }) => atUs);
  if (times.length < outcomesMax) return 0;
  const oldestUs = times.reduce((least, atUs) => Math.min(least, atUs));
  return Math.max(0, Math.ceil((oldestUs + youngUs - nowUs) / 1_000));
}

function isRetry({ settlement, lineage }: OutcomeRecord): boolean {
  return !settlement && !lineage;
}

/**
 * What both know, less what is too old, and of too many the oldest. A fence is kept for good: the version that it keeps out may
 * turn up at any time.
 *
 * Age is measured against the latest time in the joined cell, never against a clock, so that every
 * replica forgets alike.
 * Law: associative, commutative, idempotent.
 */
export function mergeOutcomes(a: Outcomes, b: Outcomes, latestUs: number): Outcomes {
  const [more, fewer] = a.size >= b.size ? [a, b] : [b, a];
  if (more.size === 0) return noOutcomes;
  // Most often one side knows all that the other does: then it is the answer, and its text is told already.
  let merged: Map<string, OutcomeRecord> | undefined;
  for (const [id, record] of fewer) {
    const other = more.get(id);
    const joined = other ? joinedRecord(other, record) : record;
    if (joined !== other) (merged ??= new Map(more)).set(id, joined);
  }
  const all = merged ?? more;
  const leaving = [...tooOld(all, latestUs - keptUs), ...beyondMax(all)];
  if (leaving.length === 0) return all;
  const kept = new Map(all);
  for (const id of leaving) kept.delete(id);
  return kept;
}

function tooOld(outcomes: Outcomes, beforeUs: number): readonly string[] {
  const old: string[] = [];
  for (const [id, { atUs, settlement }] of outcomes)
    if (atUs <= beforeUs && settlement?.stage !== 'fenced') old.push(id);
  return old;
}

/** The oldest idempotency keys, where there are too many. */
function beyondMax(outcomes: Outcomes): readonly string[] {
  if (outcomes.size <= outcomesMax) return [];
  const retries = [...outcomes].filter(([, record]) => isRetry(record));
  return retries
    .sort(([idA, a], [idB, b]) => b.atUs - a.atUs || (idA < idB ? -1 : 1))
    .slice(outcomesMax)
    .map(([id]) => id);
}

/** Law: associative, commutative, idempotent. */
function joinedRecord(a: OutcomeRecord, b: OutcomeRecord): OutcomeRecord {
  if (isSame(a, b)) return a;
  const kept = first(a, b);
  const differ = a.fingerprint !== b.fingerprint || a.disputed || b.disputed;
  const minted = joinedAttempts(a.minted, b.minted);
  if (minted.length === (kept.minted?.length ?? 0))
    return differ && !kept.disputed ? { ...kept, disputed: true } : kept;
  // One of them is of an ordinary write, and so is the first. In this order: the text is part of the digest.
  const { fingerprint, applied, atUs } = kept;
  return { fingerprint, applied, atUs, minted, ...(differ && { disputed: true }) };
}

/** Whether they say the same; of records that say more than what became of a write, they may all the same. */
function isSame(a: OutcomeRecord, b: OutcomeRecord): boolean {
  if (a === b) return true;
  const isPlain = isRetry(a) && isRetry(b) && a.disputed === b.disputed;
  const isOne = a.fingerprint === b.fingerprint && a.applied === b.applied && a.atUs === b.atUs;
  return isPlain && isOne && a.ballot === b.ballot && areSame(a.minted, b.minted);
}

function areSame(a: Attempts = [], b: Attempts = []): boolean {
  return a.length === b.length && a.every((dot) => isAmong(dot, b));
}

function joinedAttempts(a: Attempts = [], b: Attempts = []): Attempts {
  const all = [...a, ...b.filter((dot) => !isAmong(dot, a))];
  return all.sort(([one, x], [other, y]) => x - y || (one < other ? -1 : 1));
}

function isAmong([actor, counter]: Attempts[number], dots: Attempts): boolean {
  return dots.some((dot) => dot[0] === actor && dot[1] === counter);
}

/**
 * Of two attempts that were both recorded, the one that counts everywhere: the first, and of
 * consensus writes the one of the greater ballot, which fenced the other off or carried it on. A
 * fence goes before everything, and one with a verdict before one without.
 */
function first(a: OutcomeRecord, b: OutcomeRecord): OutcomeRecord {
  const byFence = finality(b) - finality(a);
  if (byFence !== 0) return byFence < 0 ? a : b;
  if (a.ballot !== b.ballot) return (b.ballot ?? Infinity) < (a.ballot ?? Infinity) ? a : b;
  if (a.atUs !== b.atUs) return a.atUs < b.atUs ? a : b;
  return JSON.stringify(a) < JSON.stringify(b) ? a : b;
}

function finality({ settlement }: OutcomeRecord): number {
  if (settlement?.stage !== 'fenced') return 0;
  return settlement.verdict === undefined ? 1 : 2;
}

const texts = new WeakMap<Outcomes, string>();

/** The canonical text: a JSON object, ids sorted; '' when there is nothing. */
export function encodeOutcomes(outcomes: Outcomes | undefined): string {
  if (!outcomes || outcomes.size === 0) return '';
  const known = texts.get(outcomes);
  if (known !== undefined) return known;
  const sorted = [...outcomes].sort(([a], [b]) => (a < b ? -1 : 1));
  const text = JSON.stringify(Object.fromEntries(sorted));
  texts.set(outcomes, text);
  return text;
}

export function decodeOutcomes(text: string): Outcomes {
  if (text === '') return noOutcomes;
  return new Map(Object.entries(JSON.parse(text) as Record<string, OutcomeRecord>));
}
