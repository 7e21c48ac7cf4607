import { attemptName, type TransactionAttempt } from './intent.ts';

/**
 * A parsed write ID, as given to clients. It encodes when the write started, which bounds the change log search that
 * resolves the write.
 *
 * The base ID is a UUIDv7 with microseconds in the 12 bits after the version (RFC 9562, sections 5.7 and 6.2, method
 * 3). For a write with an idempotency key it is derived from that key instead, and for a transaction it
 * names the attempt. The suffix depends on the outcome:
 *
 * - `id~0`: acknowledged. Older releases read this as the plain ID.
 * - `id~time`: unknown. `time` is that of the attempt, or the write's deadline in a MERGE keyspace.
 * - `id~time.gateway`: unknown, in an LWW keyspace. The suffix is the stamp that a fence must exceed.
 */
export interface WriteName {
  /** The base ID, as stored in the version. */
  readonly writeId: string;
  /** No trace of the write is older than this, in µs since 1970. 0 if unknown. */
  readonly sinceUs: number;
  /** In a MERGE keyspace, no replica accepts the write after this time, in µs since 1970. */
  readonly untilUs?: number;
  /** Set if the ID comes from a successful response. */
  readonly isAcknowledged?: true;
  /** LWW only: the dot of the version. */
  readonly stamp?: { readonly actor: string; readonly counter: number };
}

/** The maximum time between a first attempt and its retry. Matches the retention of idempotency records. */
const retryWindowUs = 15 * 60 * 1_000_000;

const retryablePrefix = 'retryable-';
const uuidV7Pattern = /^([0-9a-f]{8})-([0-9a-f]{4})-7([0-9a-f]{3})-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;

/** Creates a UUIDv7 for a write that starts at `nowUs`. The random bits come from `randomUuid`, a UUIDv4. */
export function newWriteId(nowUs: number, randomUuid: string): string {
  const ms = Math.floor(nowUs / 1_000);
  const low = Number.parseInt(randomUuid[0] ?? '0', 16) & 3;
  const fraction = hex((nowUs % 1_000) * 4 + low, 3);
  return `${hex(Math.floor(ms / 0x10000), 8)}-${hex(ms % 0x10000, 4)}-7${fraction}-${randomUuid.slice(19)}`;
}

function hex(number: number, digits: number): string {
  return number.toString(16).padStart(digits, '0');
}

export function isRetryableId(writeId: string): boolean {
  return writeId.startsWith(retryablePrefix);
}

/** Returns the ID of a write with an idempotency key. */
export function retryableId(name: string): string {
  return `${retryablePrefix}${name}`;
}

const transactionPattern = /^txn-([0-9a-f]{32})-(\d{1,16})-([0-9a-f]{1,64})(?:-([0-9a-f]{16}))?$/;

/** `fingerprint` identifies the arguments of a transaction that has an idempotency key. */
export type TransactionWriteName = TransactionAttempt & {
  readonly fingerprint?: string | undefined;
};

/** Returns the ID of the versions that an attempt writes. */
export function transactionWriteId({ fingerprint, ...attempt }: TransactionWriteName): string {
  return `txn-${attemptName(attempt)}${fingerprint === undefined ? '' : `-${fingerprint}`}`;
}

/** Returns undefined unless the base ID comes from `transactionWriteId`. */
export function parseTransactionWriteId(writeId: string): TransactionWriteName | undefined {
  const [, transaction, attemptUs, gateway, fingerprint] = transactionPattern.exec(writeId) ?? [];
  if (transaction === undefined || gateway === undefined) return undefined;
  return { transaction, attemptUs: Number(attemptUs), gateway, fingerprint };
}

/** Splits an idempotent write's ID into its record ID and the hash of its arguments. */
export function parseRetryableId(writeId: string): { id: string; fingerprint: string } {
  const separator = writeId.lastIndexOf('-');
  return { id: writeId.slice(0, separator), fingerprint: writeId.slice(separator + 1) };
}

/** Returns the ID of the idempotency record, given either that ID or the write's. */
export function recordIdOf(id: string): string {
  const separator = id.indexOf('-', retryablePrefix.length);
  return separator < 0 || !id.startsWith(retryablePrefix) ? id : id.slice(0, separator);
}

/** Returns the ID to report for a write with an unknown outcome. */
export function uncertainName(
  writeId: string,
  attempt: { readonly atUs: number; readonly gateway?: string },
): string {
  return `${writeId}~${attempt.atUs}${attempt.gateway === undefined ? '' : `.${attempt.gateway}`}`;
}

/** Like `uncertainName`, for a document update that replicas may accept until `untilUs`. */
export function uncertainDocumentName(writeId: string, untilUs: number): string {
  return `${writeId}~${untilUs}`;
}

export function acknowledgedName(writeId: string): string {
  return `${writeId}~0`;
}

/** Reports whether an ID has an outcome suffix. Older releases returned plain IDs for both successes and failures. */
export function statesOutcome(name: string): boolean {
  return name.includes('~');
}

/** Parses an ID from a client. Any unrecognized text is treated as a base ID without a timestamp. */
export function parseWriteName(text: string): WriteName {
  const [, writeId = text, time, actor] =
    /^(.*)~(\d{1,16})(?:\.([0-9a-f]{1,64}))?$/.exec(text) ?? [];
  const counter = time === undefined ? undefined : Number(time);
  const suffix = counter === undefined ? {} : parseSuffix(counter, actor);
  const [, high, low, fraction] = uuidV7Pattern.exec(writeId) ?? [];
  if (high !== undefined && low !== undefined && fraction !== undefined) {
    const us = Number.parseInt(high + low, 16) * 1_000 + (Number.parseInt(fraction, 16) >> 2);
    return { writeId, sinceUs: us, ...suffix };
  }
  const attempt = parseTransactionWriteId(writeId);
  if (attempt) return { writeId, sinceUs: attempt.attemptUs, ...suffix };
  const isRetry = isRetryableId(writeId) && counter !== undefined;
  return { writeId, sinceUs: isRetry ? Math.max(0, counter - retryWindowUs) : 0, ...suffix };
}

function parseSuffix(counter: number, actor: string | undefined): Partial<WriteName> {
  if (actor !== undefined) return { stamp: { actor, counter } };
  return counter === 0 ? { isAcknowledged: true } : { untilUs: counter };
}
