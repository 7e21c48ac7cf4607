import { hash } from 'node:crypto';
import type { Random } from '../../../base/runtime/random.ts';

/** Returns 32 hexadecimal digits. */
export function newTransactionId(random: Random): string {
  return random.uuid().replaceAll('-', '');
}

/** Returns the ID that all of a tenant's transactions with this idempotency key share. */
export function transactionIdFor(tenant: string, idempotencyKey: string): string {
  return hash('sha256', JSON.stringify(['transaction', tenant, idempotencyKey])).slice(0, 32);
}
