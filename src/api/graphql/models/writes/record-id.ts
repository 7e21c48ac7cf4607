import { hash } from 'node:crypto';
import { StoreError } from '../../../../base/errors.ts';
import { RawJson } from '../../../../base/json/raw.ts';
import { byName, canonicalText, objectText } from '../../../../base/json/tree.ts';
import type { RecordShape } from '../../../../data/models/model.ts';
import { prefixOfRecord } from '../../../../data/models/partition.ts';
import {
  authorOf,
  checkCreation,
  withAuthor,
} from '../../../../data/service/records/protected-write.ts';
import { userIdOf } from '../../../../security/tenancy/principal.ts';
import type { RequestContext } from '../../request-context.ts';
import { derivedId } from '../../../../data/models/derived-id.ts';
import { membersOf } from '../../../../base/json/equal.ts';
import { misfitError } from '../../../../data/models/validation/misfit.ts';

/** Identifies one creation across its retries. */
export interface Creation {
  readonly shape: RecordShape;
  /** The result of `canonicalInput`. Only a `@generated` ID depends on it. */
  readonly input: string;
  /** The record's JSON text, without the fields that the gateway sets. */
  readonly value: string;
  /** The ID that the client computed, and may already have used. */
  readonly expectedId?: string | undefined;
  readonly idempotencyKey: string | undefined;
  /** Distinguishes the fields of a transaction, which share an idempotency key. */
  readonly alias?: string | undefined;
}

/** Returns the ID for the part of a creation that its mutation's arguments determine. */
export type GenerateId = (creation: Pick<Creation, 'input' | 'value' | 'expectedId'>) => string;

const uuidV7 = /^([\da-f]{8})-([\da-f]{4})-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/i;

type IdContext = Pick<RequestContext, 'clock' | 'random' | 'principal'>;

/**
 * Returns the ID of a new record: a UUID, or a time and a 128-bit hash if the model has `@generated`. It sorts by time
 * if the creation has no idempotency key, or if that key is a UUID of version 7. With `partitionBy`, the prefix of
 * the record's partition comes first. With `@generated(from:)`, it is the `derivedId`.
 *
 * With an idempotency key, the ID depends only on the request, so that a retry on any gateway reaches the same record.
 * The gateway's clock can therefore play no part. Clients compute `@generated` IDs too, and store them in their
 * outboxes, so the formula must never change; test/fixtures/generated-ids.json pins it.
 *
 * Throws BAD_USER_INPUT if the ID is not the expected one.
 */
export function newRecordId(context: IdContext, creation: Creation): string {
  const { shape, idempotencyKey, expectedId } = creation;
  const id = shape.derivedFrom ? deriveId(context, creation) : freshId(context, creation);
  if (expectedId === undefined || expectedId === id) return id;
  if (idempotencyKey === undefined && !shape.derivedFrom)
    throw unexpectedIdError(expectedId, 'needs an idempotencyKey, from which the ID is computed.');
  // These let a client correct its request instead of losing the creation.
  throw unexpectedIdError(
    expectedId,
    `must be "${id}", the ID of this ${shape.name}. Send the request again with that ID, or without "expectedId".`,
    { generatedId: id, user: userIdOf(context.principal) },
  );
}

export function unexpectedIdError(expectedId: string, problem: string, details = {}): StoreError {
  return new StoreError('BAD_USER_INPUT', `Argument "expectedId" ${problem}`, {
    field: 'expectedId',
    value: expectedId.slice(0, 64),
    ...details,
  });
}

/**
 * Returns an input that GraphQL has coerced as JSON, with sorted members and no whitespace. The numbers in a JSON field
 * keep their spelling. It uses no defaults and no field order, which a push could change between two attempts.
 */
export function canonicalInput(value: unknown): string {
  if (value instanceof RawJson) return canonicalText(value.text);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null);
  if (Array.isArray(value)) return `[${value.map(canonicalInput).join(',')}]`;
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return objectText(members.sort(byName).map(([name, member]) => [name, canonicalInput(member)]));
}

function deriveId({ principal }: IdContext, { shape, value }: Creation): string {
  const author = authorOf(principal);
  const record = withAuthor(shape, value, author);
  const id = derivedId(shape, record);
  if (id !== undefined) return id;
  const members = membersOf(record);
  const path = shape.derivedFrom?.find((name) => (members.get(name) ?? 'null') === 'null') ?? '';
  throw (
    checkCreation(shape, { key: '', value, isKeyChosen: false }, author) ??
    misfitError(shape, { path, problem: 'is required' })
  );
}

function freshId(context: IdContext, creation: Creation): string {
  const { shape, value } = creation;
  const prefix =
    shape.partitionBy === undefined
      ? ''
      : prefixOfRecord(shape, withAuthor(shape, value, authorOf(context.principal)));
  return prefix + computeId(context, creation, prefix);
}

function computeId(
  { clock, random, principal }: IdContext,
  { shape, input, idempotencyKey, alias, expectedId }: Creation,
  prefix: string,
): string {
  if (idempotencyKey === undefined) {
    const time = Math.floor(clock.nowMs()).toString(16).padStart(12, '0');
    return shape.isGenerated ? `${time}-${random.hex(16)}` : formatUuid(time + random.hex(10), 7);
  }
  const time = timeDigitsOf(idempotencyKey);
  const creation = [userIdOf(principal), shape.name, idempotencyKey, alias];
  // A creation that was queued before a push removed `@generated` keeps its ID.
  if (shape.isGenerated || expectedId) {
    // A client that knows no prefixes replaces its ID with this one as text, again and again, so this must not contain
    // it.
    const digest = hash('sha256', JSON.stringify([...creation, input]) + prefix);
    return `${time ?? digest.slice(-12)}-${digest.slice(0, 32)}`;
  }
  const digest = hash('sha256', JSON.stringify([principal.tenant, ...creation]));
  return time === undefined ? formatUuid(digest, 8) : formatUuid(time + digest, 7);
}

/** Returns the time in an idempotency key, in Unix ms. Only a UUID of version 7 has one. */
export function timeOfKey(idempotencyKey: string | undefined): number | undefined {
  const time = timeDigitsOf(idempotencyKey ?? '');
  return time === undefined ? undefined : Number.parseInt(time, 16);
}

function timeDigitsOf(idempotencyKey: string): string | undefined {
  return uuidV7.exec(idempotencyKey)?.slice(1).join('').toLowerCase();
}

function formatUuid(hex: string, version: number): string {
  const variant = (8 + (Number.parseInt(hex.charAt(16), 16) % 4)).toString(16);
  const middle = `${version}${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}`;
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${middle}-${hex.slice(20, 32)}`;
}
