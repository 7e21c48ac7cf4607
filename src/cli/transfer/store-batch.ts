import { failures, type FailureCode } from '../../errors.ts';
import { RawJson } from '../../graphql/execution/raw-json.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { DataGateway } from '../data/data-gateway.ts';
import { Refusal, Unanswered } from '../graphql-client.ts';
import type { Batch } from './batches.ts';
import { FileFault } from './decode.ts';
import { isPassing, patienceMs, pauseAfter, pauseMs } from './patience.ts';
import type { Row } from './row.ts';
import { settleAll, type Doubt } from './settle-writes.ts';

const presentQuery = `query ($keyspace: String!, $keys: [String!]!, $consistency: ConsistencyLevel, $session: SessionToken) {
  getMany(keyspace: $keyspace, keys: $keys, consistency: $consistency, session: $session) {
    entries { key current { value context expiresAt siblings { value } } } } }`;

const putManyQuery = `mutation ($keyspace: String!, $items: [PutItem!]!, $timeoutMs: Int, $consistency: ConsistencyLevel, $session: SessionToken) {
  putMany(keyspace: $keyspace, items: $items, timeoutMs: $timeoutMs, consistency: $consistency, session: $session) {
    results { key writeId entry { current { inConflict } } error { code message outcome } } } }`;

interface Present {
  readonly key: string;
  readonly current: {
    /** The one value, also of versions that are shown merged. */
    readonly value: RawJson | null;
    readonly context: string;
    readonly expiresAt: string | null;
    readonly siblings: readonly { readonly value: RawJson | null }[];
  };
}

type PresentKeys = ReadonlyMap<string, Present['current']>;

interface Result {
  readonly key: string;
  readonly writeId: string | null;
  readonly entry: { readonly current: { readonly inConflict: boolean } } | null;
  readonly error: {
    readonly code: string;
    readonly message: string;
    readonly outcome: string;
  } | null;
}

/** Where rows go. */
export interface Destination {
  readonly gateway: DataGateway;
  readonly keyspace: string;
  /** Whether the keyspace gives values an end that say nothing of one. */
  readonly hasExpiry: boolean;
  /** Set where a key cannot be brought to several versions. */
  readonly whyOneVersion?: string | undefined;
  /** Whether a key need not be read before it is written: there was none, and a write tells if it finds one. */
  readonly isNew: boolean;
  readonly clock: Clock;
  /** The gateway has too much to do. */
  readonly onRefused: () => void;
}

/** What became of the rows of a batch. */
export interface Stored {
  readonly written: number;
  /** Were there already, letter by letter. */
  readonly kept: number;
  /** Their time had come. */
  readonly expired: number;
}

/** The longest that a write of ours may still take place after it was sent. */
const writeMs = 10_000;
/** Where the gateway asks for long pauses, there are so many tries all the same. */
const triesMin = 3;
/** Expiry is told to the second. */
const expiryMs = 2_000;

/** What is still to be done of a batch. */
interface Work {
  readonly left: readonly Row[];
  /** Writes of which it is not known whether they took place. */
  readonly uncertain: readonly Doubt[];
  /** Whether keys are read before they are written. */
  readonly isCareful: boolean;
  /** What was read for writes that were then refused: where a quota is small, there is none left for reading it again. */
  readonly present?: PresentKeys | undefined;
  /** Why something is left. */
  readonly reason?: Error | undefined;
}

/** Where the rows of a batch go, and which of them were sent there: those that were not refused are written. */
interface Sending extends Destination {
  readonly batch: Batch;
  readonly sent: Set<string>;
}

/**
 * Brings the keys of a batch to what the file says, however often it takes.
 *
 * Each key is read, and written with the context of that read if it is anything else: so an import that is repeated
 * writes nothing twice, and leaves no conflicts. Where there was nothing, a key is read only if its write finds something. What a failed write has done is settled before it is tried again.
 */
export async function storeBatch(batch: Batch, destination: Destination): Promise<Stored> {
  const { clock } = destination;
  const to = { ...destination, batch, sent: new Set<string>() };
  const rows = [...batch.rows.values()];
  const live = rows.filter((row) => secondsLeft(row, clock) !== 0);
  refuseConflicts(live, to);
  let work: Work = { left: live, uncertain: [], isCareful: !to.isNew };
  let [untilMs, tries] = [clock.monotonicMs() + patienceMs, 0];
  while (work.left.length > 0) {
    const next = await attempt(work, to);
    if (isFurther(next, work)) [untilMs, tries] = [clock.monotonicMs() + patienceMs, 0];
    tries += 1;
    work = next;
    const { reason } = work;
    if (!reason) continue;
    if (tries >= triesMin && clock.monotonicMs() > untilMs) throw reason;
    to.onRefused();
    await clock.sleep(pauseAfter(reason));
  }
  const written = to.sent.size;
  return { written, kept: live.length - written, expired: rows.length - live.length };
}

/** Written one after the other, all versions but one would be lost unseen. */
function refuseConflicts(rows: readonly Row[], { whyOneVersion }: Destination): void {
  const row = rows.find(({ versions }) => versions.length > 1);
  if (!row || whyOneVersion === undefined) return;
  const advice = 'resolve the conflict and export again, or give the line one "value"';
  throw new FileFault(
    row.line,
    `the key has ${row.versions.length} siblings, and ${whyOneVersion}: ${advice}`,
  );
}

function isFurther(next: Work, before: Work): boolean {
  return (
    next.left.length < before.left.length ||
    (next.left.length === before.left.length && next.uncertain.length < before.uncertain.length)
  );
}

/** One round; what stood in its way for now is the reason that something is left. */
async function attempt(work: Work, to: Sending): Promise<Work> {
  try {
    return await round(work, to);
  } catch (error) {
    if (!isPassing(error)) throw error;
    // What was refused has written nothing.
    const isCareful = work.isCareful || !(error instanceof Refusal);
    return { ...work, isCareful, reason: error };
  }
}

async function round(work: Work, to: Sending): Promise<Work> {
  const present = work.isCareful ? (work.present ?? (await presentOf(work.left, to))) : undefined;
  const changes = differing(work.left, present, to);
  const open = new Set(changes.map(({ row }) => row.key));
  // Most writes of unknown outcome did take place, and a read shows it: only the others need a round of their own.
  const uncertain = work.uncertain.filter(({ key }) => open.has(key));
  if (uncertain.length > 0) {
    const left = work.left.filter(({ key }) => open.has(key));
    return { ...work, present: undefined, ...(await afterDoubts(left, uncertain, to)) };
  }
  if (changes.length === 0) return { ...work, left: [], uncertain, reason: undefined };
  const results = await putMany(changes, to);
  if (results instanceof Refusal) return { ...work, present, reason: results };
  return afterWrites(work.left, results, { ...to, isCareful: work.isCareful });
}

/** What is left once doubts are settled, to be read anew: a settlement can give versions other names. */
async function afterDoubts(
  rows: readonly Row[],
  doubts: readonly Doubt[],
  to: Sending,
): Promise<Pick<Work, 'left' | 'uncertain' | 'reason'>> {
  const { done, uncertain, reason } = await settleAll(doubts, to);
  // Of several versions, one that took place says nothing of the others.
  const left = rows.filter(({ key, versions }) => versions.length > 1 || !done.has(key));
  return { left, uncertain, reason };
}

function afterWrites(
  rows: readonly Row[],
  results: readonly Result[],
  { batch, sent, isCareful }: Sending & Pick<Work, 'isCareful'>,
): Work {
  const failed = results.flatMap((result) =>
    result.error ? [{ ...result, error: result.error }] : [],
  );
  const again = new Set(failed.map((result) => retriedKey(result, batch)));
  for (const { key, error } of failed) if (error.outcome === 'NONE') sent.delete(key);
  // It was there after all: by an earlier row of the file, or by another writer.
  if (!isCareful)
    for (const { key, entry } of results) if (entry?.current.inConflict) again.add(key);
  const [first] = failed;
  return {
    left: rows.filter(({ key }) => again.has(key)),
    uncertain: failed.flatMap(({ key, error, writeId }) =>
      error.outcome === 'UNKNOWN' && writeId !== null ? [{ key, writeId }] : [],
    ),
    isCareful: true,
    reason: first && new Error(`${first.error.message} (${first.error.code})`),
  };
}

async function presentOf(
  rows: readonly Row[],
  { gateway, keyspace }: Destination,
): Promise<PresentKeys> {
  const variables = { keyspace, keys: rows.map(({ key }) => key), ...gateway.asked() };
  const { getMany } = await gateway.ask<{ getMany: { entries: readonly Present[] } }>(
    presentQuery,
    variables,
  );
  return new Map(getMany.entries.map(({ key, current }) => [key, current]));
}

interface Change {
  readonly row: Row;
  readonly value: RawJson;
  readonly context: string | undefined;
}

/** A write for each version of a key that is not as the file says: they have seen what is there, and not each other. */
function differing(
  rows: readonly Row[],
  present: PresentKeys | undefined,
  { hasExpiry }: Destination,
): readonly Change[] {
  return rows.flatMap((row) => {
    const current = present?.get(row.key);
    if (current && isAs(row, current, hasExpiry)) return [];
    return row.versions.map((json) => ({
      row,
      value: new RawJson(json),
      context: current?.context,
    }));
  });
}

function isAs(
  { versions, expiresAt }: Row,
  { value: only, siblings, expiresAt: presentEnd }: Present['current'],
  hasExpiry: boolean,
): boolean {
  const there = only ? [only.text] : siblings.map(({ value }) => value?.text ?? '').toSorted();
  const isSame =
    there.length === versions.length &&
    versions.toSorted().every((json, nth) => json === there[nth]);
  if (!isSame || versions.length > 1) return isSame;
  if (expiresAt === undefined) return presentEnd === null || hasExpiry;
  if (presentEnd === null) return false;
  return Math.abs(Date.parse(expiresAt) - Date.parse(presentEnd)) <= expiryMs;
}

/** Resolves with the refusal where the gateway may take them later, and has written nothing. */
async function putMany(
  changes: readonly Change[],
  { gateway, keyspace, clock, sent }: Sending,
): Promise<readonly Result[] | Refusal> {
  const items = changes.map(({ row, value, context }) => {
    return { key: row.key, value, context, ttlSeconds: secondsLeft(row, clock) };
  });
  const variables = { keyspace, items, timeoutMs: writeMs, ...gateway.asked() };
  const sentMs = clock.monotonicMs();
  for (const { key } of items) sent.add(key);
  try {
    const answer = await gateway.ask<{ putMany: { results: readonly Result[] } }>(
      putManyQuery,
      variables,
    );
    return answer.putMany.results;
  } catch (error) {
    if (error instanceof Refusal) {
      for (const { key } of items) sent.delete(key);
      if (error.isRetryable) return error;
    }
    // What was sent may still be written until its time is over: a read before that proves nothing.
    if (error instanceof Unanswered)
      await clock.sleep(Math.max(0, sentMs + writeMs + pauseMs - clock.monotonicMs()));
    throw error;
  }
}

/** The key of a write that may be tried again; what never will be taken is the file's fault, and is told with its line. */
function retriedKey(
  { key, error }: Result & { readonly error: NonNullable<Result['error']> },
  { rows }: Batch,
): string {
  const { code, message, outcome } = error;
  const isPassing = Object.hasOwn(failures, code) && failures[code as FailureCode].retry;
  if (isPassing || outcome === 'UNKNOWN') return key;
  throw new FileFault(rows.get(key)?.line ?? 0, `${message} (${code})`);
}

/** Undefined for a value that stays; 0 when its time has come. */
function secondsLeft({ expiresAt }: Row, clock: Clock): number | undefined {
  if (expiresAt === undefined) return undefined;
  return Math.max(0, Math.ceil((Date.parse(expiresAt) - clock.nowMs()) / 1_000));
}
