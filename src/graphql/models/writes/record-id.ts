import { hash } from 'node:crypto';
import type { RecordShape } from '../../../models/model.ts';
import { userIdOf } from '../../../tenancy/principal.ts';
import type { RequestContext } from '../../request-context.ts';

/** Identifies one creation across its retries. */
export interface Creation {
  readonly shape: RecordShape;
  /** The canonical text of the new record's input. Only a `@generated` ID depends on it. */
  readonly input: string;
  readonly idempotencyKey: string | undefined;
  /** Distinguishes the fields of a transaction, which share an idempotency key. */
  readonly alias?: string | undefined;
}

const uuidV7 = /^([\da-f]{8})-([\da-f]{4})-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/i;

/**
 * Returns a UUID for a new record. It is of version 7, and so sorts by time, if the creation has no idempotency key or
 * if that key is itself of version 7.
 *
 * With an idempotency key, the ID depends only on the request, so that a retry on any gateway reaches the same record.
 * The gateway's clock can therefore play no part, and any other key gives an unordered ID of version 8.
 */
export function newRecordId(
  { clock, random, principal }: Pick<RequestContext, 'clock' | 'random' | 'principal'>,
  { shape, input, idempotencyKey, alias }: Creation,
): string {
  if (idempotencyKey === undefined) {
    const time = Math.floor(clock.nowMs()).toString(16).padStart(12, '0');
    return shape.isGenerated ? `${time}-${random.hex(16)}` : formatUuid(time + random.hex(10), 7);
  }
  const time = uuidV7.exec(idempotencyKey)?.slice(1).join('').toLowerCase();
  const creation = [userIdOf(principal), shape.name, idempotencyKey, alias];
  if (shape.isGenerated) {
    const digest = hash('sha256', JSON.stringify([...creation, input]));
    return `${time ?? digest.slice(-12)}-${digest.slice(0, 32)}`;
  }
  const digest = hash('sha256', JSON.stringify([principal.tenant, ...creation]));
  return time === undefined ? formatUuid(digest, 8) : formatUuid(time + digest, 7);
}

function formatUuid(hex: string, version: number): string {
  const variant = (8 + (Number.parseInt(hex.charAt(16), 16) % 4)).toString(16);
  const middle = `${version}${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}`;
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${middle}-${hex.slice(20, 32)}`;
}
