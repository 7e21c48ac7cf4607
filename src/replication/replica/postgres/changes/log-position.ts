import type { ChangePosition } from '../../change-source.ts';
import type { Row } from '../connection/connection.ts';
import { requireText } from './change-rows.ts';

/** Returns the current position, given the log's head: a row of (snapshot, incarnation, trimmed, top). */
export function positionOfHead(head: Row | undefined): ChangePosition {
  return { incarnation: requireText(head?.[1]), seen: durableSnapshot(head) };
}

/** Returns the transactions that were unfinished at a snapshot: all from an ID on, and those that were running. */
export function unseenTransactions(snapshot: string): { from: string; running: readonly string[] } {
  const [, from = '', running = ''] = snapshot.split(':');
  return { from, running: running === '' ? [] : running.split(',') };
}

export function detectGap(
  { incarnation, seen }: ChangePosition,
  head: Row | undefined,
): 'incarnation' | 'trimmed' | undefined {
  // A position ahead of this server's transaction counter must come from another server.
  const isForeign = xmaxOf(seen) > xmaxOf(requireText(head?.[0]));
  if (isForeign || requireText(head?.[1]) !== incarnation) return 'incarnation';
  return BigInt(requireText(head?.[2])) > xminOf(seen) ? 'trimmed' : undefined;
}

/**
 * Returns the head's snapshot, truncated after the last transaction that
 * logged a change.
 *
 * The result covers the same log rows but excludes later transactions that logged nothing. Those may not be durable (a
 * lone NOTIFY is not flushed), so after a crash Postgres can reuse their IDs for writes that a reader would then skip.
 */
function durableSnapshot(row: Row | undefined): string {
  const [, , xip = ''] = requireText(row?.[0]).split(':');
  const top = typeof row?.[3] === 'string' ? BigInt(row[3]) + 1n : firstTransaction;
  const trimmed = BigInt(requireText(row?.[2]));
  const logged = top > trimmed ? top : trimmed;
  const end = xmaxOf(requireText(row?.[0]));
  // A log restored from a dump holds another server's transaction IDs until a gateway truncates it.
  const xmax = logged < end ? logged : end;
  const running = xip.split(',').filter((xid) => xid !== '' && BigInt(xid) < xmax);
  return `${running[0] ?? xmax}:${xmax}:${running.join(',')}`;
}

/** Postgres reserves lower IDs. */
const firstTransaction = 3n;

/** Returns the first transaction ID that had not started at the snapshot. */
function xmaxOf(snapshot: string): bigint {
  return BigInt(snapshot.split(':')[1] ?? '0');
}

/** Returns the lowest transaction ID that may have undelivered rows. */
function xminOf(snapshot: string): bigint {
  return BigInt(snapshot.split(':')[0] ?? '0');
}
