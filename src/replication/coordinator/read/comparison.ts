import type { Cell } from '../../causality/cell.ts';
import type { StoredCell } from '../../replica/replica.ts';
import type { Round } from '../scatter.ts';

/**
 * What read repair found after a read: the cells that differ from its result. Resolves to undefined if none of the
 * replicas that the read did without has responded, because then nothing is known.
 */
export type Comparison = Promise<readonly Cell[] | undefined>;

/** Compares a read's result, which has this `digest`, with the cells of all replicas that responded in the end. */
export function differingCells(
  { attempts, replies }: Round<unknown>,
  digest: bigint | undefined,
  copies: readonly StoredCell[],
): Awaited<Comparison> {
  const isInformative = copies.length > replies.length || copies.length === attempts.length;
  if (!isInformative || copies.length < 2) return undefined;
  return copies.filter((stored) => stored.digest !== digest).map(({ cell }) => cell);
}

/** Reports whether the read itself called several replicas and left out none, so that comparing them costs no call. */
export function hasCalledAll({ attempts }: Round<unknown>): boolean {
  return (
    attempts.length > 1 && attempts.every(({ status }) => status === 'OK' || status === 'PENDING')
  );
}
