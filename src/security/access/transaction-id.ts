import type { Signer } from '../../data/service/signing/signer.ts';

/**
 * Returns the ID by which all users know a transaction: a MAC of the real one. The real one is derived from the
 * idempotency key, so a subscriber could use it to test guesses about who sent the transaction, and with which key.
 */
export function userTransactionId(
  signer: Signer,
  tenant: string,
  id: string | undefined,
): string | undefined {
  // With an empty payload, the token is a dot and the MAC.
  return id && signer.sign('userWriteId', [tenant, 'transaction', id], '').slice(1);
}
