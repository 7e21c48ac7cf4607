import { intentOf, type Cell } from '../../../replication/causality/cell.ts';
import { attemptName, isSameAttempt } from '../../../replication/causality/intent.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import { committedView } from '../../../replication/transactions/committed-view.ts';
import { verdictOf } from '../../../replication/transactions/record.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Level } from '../../metadata/levels.ts';
import { isGlobal } from '../write/write-quorums.ts';
import { readChosen } from './chosen-cell.ts';
import type { TransactionDeps } from './transaction-deps.ts';

/**
 * Returns whether a read must look up the cell's intent. A transaction is acknowledged before its intents are finished,
 * so that applies to every session, and to every read that overlaps with a majority. LOCAL_QUORUM does not: it
 * returns the committed value beside the intent, and so never waits for the transaction's record in another region.
 */
export function needsResolving(
  cell: Cell,
  { replicationFactor, regions }: Pick<Keyspace, 'replicationFactor' | 'regions'>,
  {
    level,
    plan,
  }: { readonly level: Pick<Level, 'floor'>; readonly plan: Pick<Plan, 'need' | 'staysLocal'> },
): boolean {
  if (!intentOf(cell)?.write) return false;
  if (level.floor !== 'none') return true;
  // A single copy is every quorum at once, so the plan of a QUORUM range stays local too.
  if (plan.staysLocal && regions && replicationFactor > 1) return false;
  return plan.need + majority(replicationFactor) > replicationFactor;
}

/**
 * Returns the committed state of a key whose `cell` was read with `plan`. It never waits for the transaction.
 *
 * If the second read finds another transaction's intent, that one was prepared after the first read. The value beside it
 * was therefore current during this request, and needs no further lookup.
 */
export async function resolveIntent(
  { coordinator, records, localAttempts, rules }: TransactionDeps,
  key: PlacedKey,
  { cell, plan }: { readonly cell: Cell; readonly plan: Plan },
): Promise<Cell> {
  const intent = intentOf(cell);
  if (!intent?.write || !rules.readIntents) return cell;
  const local = localAttempts.get(attemptName(intent))?.state;
  if (local === 'preparing' || local === 'aborted') return cell;
  const isCommitted =
    local === 'committed' ||
    verdictOf(await records.read(intent.transaction, plan), intent) === 'committed';
  const isChosen = readsChosenCell(key, plan);
  if (isCommitted && isChosen) return committedView(cell);
  if (!isCommitted && !rules.confirmIntent) return cell;
  const { cell: chosen } = await readChosen(coordinator, key, plan);
  const latest = isChosen ? chosen : key.convergence.join(cell, chosen);
  return isCommitted && isSameAttempt(intentOf(latest), intent) ? committedView(latest) : latest;
}

/** A minority may hold a proposal that lost, with another value than the one that the attempt committed. */
function readsChosenCell(key: PlacedKey, plan: Plan): boolean {
  return plan.writeBack && isGlobal(key, plan);
}
