import type { Cell, Sibling } from '../../causality/cell.ts';
import { isFenced, settlementOf } from '../../causality/outcomes.ts';
import { hasCandidates } from '../../causality/provisional.ts';
import { recordIdOf, type WriteName } from '../../causality/write-id.ts';
import { badInput } from '../../../base/errors.ts';
import { joinInto } from '../../repair/join-into.ts';
import { maxClockLeadUs } from '../../../base/runtime/hybrid-clock.ts';
import { cellsOf } from '../attempt.ts';
import type { Deps } from '../deps.ts';
import { readError } from '../errors.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import { outranks, withFence, withFenceLifted, withVerdict } from './lww-fence.ts';
import { fenceAndCountLogs, fenceEveryRegion, type LwwVerdict } from './lww-verdict.ts';
import { read } from '../read/read.ts';
import { replicateCell } from '../read/read-covering.ts';
import {
  readAfterCommits,
  appliedUnlessExpired,
  type UncertainWrite,
  type Resolution,
} from './resolve.ts';
import { scatter } from '../scatter.ts';
import { withKeyPlacement } from '../topology-retry.ts';
import { finalizeAll } from '../write/final-ranks.ts';

const retryDelayMs = 10;

interface LwwResolveRequest {
  readonly plan: Plan;
  readonly name: WriteName & UncertainWrite;
  /** Proposes a verdict, and returns the first one that any gateway proposed. */
  readonly agree: (found: LwwVerdict) => Promise<LwwVerdict>;
}

/**
 * Resolves a write in an LWW keyspace by fencing it with a higher stamp.
 *
 * The current version, or a tombstone, is rewritten with the stamp directly after the uncertain write's, so later
 * writes still win. Once a replica has stored this fence, the write is either in its log or never will be. Each log is
 * read only after its replica is fenced, so concurrent resolvers agree whichever replicas they reach:
 *
 * - APPLIED: a majority has the write as its current version.
 * - NEVER: a majority is fenced and has not logged the write.
 * - SUPERSEDED: too many replicas have logged it for such a majority to exist.
 *
 * A region can acknowledge a retry on its own. With regions, NEVER therefore needs such a majority in each of them, and
 * any attempt found means SUPERSEDED.
 *
 * These outcomes are stable and mutually exclusive until the key moves: its new replicas are not fenced, and a hint can
 * deliver the write. Gateways therefore also agree on the first verdict through `agree`.
 *
 * Rejects like a quorum read or `agree`, with WRITE_UNCERTAIN if the readable logs are inconclusive, or with
 * BAD_USER_INPUT if the ID lacks a stamp that is needed.
 */
export function resolveLww(
  deps: Deps,
  key: PlacedKey,
  args: LwwResolveRequest,
): Promise<Resolution> {
  return withKeyPlacement(deps, { key, plan: args.plan }, (current, plan) =>
    retryUntilResolved(deps, current, { ...args, plan }),
  );
}

async function retryUntilResolved(
  deps: Deps,
  key: PlacedKey,
  args: LwwResolveRequest,
): Promise<Resolution> {
  for (;;) {
    const resolution = await tryResolve(deps, key, args);
    if (resolution) return resolution;
    await deps.clock.sleep(retryDelayMs);
  }
}

/** Returns undefined if the write was present but was replaced while it was being replicated. */
async function tryResolve(
  deps: Deps,
  key: PlacedKey,
  { plan, name, agree }: LwwResolveRequest,
): Promise<Resolution | undefined> {
  const { writeId } = name;
  const { cell, isComplete } = await readCurrentCell(deps, key, plan);
  const { settlement } = settlementOf(cell, writeId) ?? {};
  const version = cell.siblings.find((sibling) => sibling.writeId === writeId);
  if (settlement?.verdict && (!version || !settlement.hidesNothing)) return settlement.verdict;
  if (version) return confirmApplied(deps, key, { plan, agree, cell, version, isComplete });
  const fencedCell = settlement ? cell : await createFence(deps, key, { plan, name, cell });
  if (!fencedCell) return undefined;
  const findVerdict = key.regions ? fenceEveryRegion : fenceAndCountLogs;
  const found = await findVerdict(deps, key, { plan, name, fencedCell });
  if (!found) return undefined;
  const verdict = await agree(found);
  await replicateCell(deps, key, { plan, cell: withVerdict(fencedCell, writeId, verdict) });
  return verdict;
}

interface CurrentCell {
  readonly cell: Cell;
  /** True if every primary responded. */
  readonly isComplete: boolean;
}

/**
 * Resolves a write that is the current version. An interrupted resolver may have left a fence that a retry has since
 * passed. That fence would refuse further retries, so it is lifted, unless a gateway has already decided NEVER.
 */
async function confirmApplied(
  deps: Deps,
  key: PlacedKey,
  args: Omit<LwwResolveRequest, 'name'> & CurrentCell & { readonly version: Sibling },
): Promise<Resolution | undefined> {
  const { plan, agree, cell, version, isComplete } = args;
  const { writeId } = version;
  if (!(await replicateAndVerify(deps, key, { plan, cell, writeId }))) return undefined;
  // Only a keyspace with regions can lift a fence that was not seen: older gateways would take the record for a fence.
  const mayBeFenced = key.regions && !isComplete && cell.outcomes?.has(recordIdOf(writeId));
  if (!isFenced(cell, writeId) && !mayBeFenced) return appliedUnlessExpired(deps, cell, writeId);
  if ((await agree('SUPERSEDED')) === 'NEVER') {
    await replicateCell(deps, key, { plan, cell: withVerdict(cell, writeId, 'NEVER') });
    return 'NEVER';
  }
  const lifted = withFenceLifted(cell, version);
  await replicateCell(deps, key, { plan, cell: lifted });
  return appliedUnlessExpired(deps, lifted, writeId);
}

/**
 * Returns the cell with a fence, or undefined if the key must be read again. The fence raises the current version above
 * the write. With regions, that version must therefore be final, and the latest that any region has acknowledged.
 */
async function createFence(
  deps: Deps,
  key: PlacedKey,
  { plan, name, cell }: Omit<LwwResolveRequest, 'agree'> & { readonly cell: Cell },
): Promise<Cell | undefined> {
  const { writeId } = name;
  const stamp = checkStamp(deps, name);
  if (!key.regions) return withFence(cell, { writeId, fence: { stage: 'fenced' } }, stamp);
  const regional = await read(deps, key, { ...plan, scope: 'each', writeBack: false });
  let latest = key.convergence.join(cell, regional.cell);
  if (hasCandidates(latest) || latest.siblings[0]?.writeId === writeId)
    latest = await finalizeAll(deps, key, { plan, cell: latest });
  const [version] = latest.siblings;
  if (version?.writeId === writeId || (version?.isProvisional && !outranks(latest, stamp)))
    return undefined;
  return withFence(latest, { writeId, fence: { stage: 'fenced', hidesNothing: true } }, stamp);
}

async function readCurrentCell(deps: Deps, key: PlacedKey, plan: Plan): Promise<CurrentCell> {
  const readRound = await readAfterCommits(deps, key, plan);
  const cells = cellsOf(readRound.replies);
  if (cells.length < plan.need)
    throw readError(readRound, plan, { verb: 'read', keyspace: key.keyspace });
  const isComplete = cells.length === key.targets.length;
  return { cell: cells.reduce(key.convergence.join), isComplete };
}

/**
 * Replicates the write to a majority and verifies that each of those replicas has it as its current version.
 *
 * A successful join is not enough: a concurrent resolver may already have fenced the replica, which then neither stores
 * nor logs the write. A replica that has the write has also logged it, so a later resolver finds that it was applied.
 */
async function replicateAndVerify(
  deps: Deps,
  key: PlacedKey,
  { plan, cell, writeId }: { plan: Plan; cell: Cell; writeId: string },
): Promise<boolean> {
  const round = await scatter(key.targets, {
    clock: deps.clock,
    plan,
    initialCalls: key.targets.length,
    call: async ({ replica }) => {
      await joinInto(replica, { ...key, cell }, plan);
      return replica.read(key.ref, plan);
    },
    accepts: (stored) => stored.cell.siblings[0]?.writeId === writeId,
  });
  return round.verdict === 'met';
}

/**
 * Rejects a missing stamp, or one more than ten minutes ahead of this gateway's clock, whose fence would beat all new
 * writes until then.
 */
function checkStamp({ clock }: Deps, { writeId, stamp }: WriteName): Sibling['dot'] {
  if (stamp && stamp.counter <= clock.nowMs() * 1_000 + maxClockLeadUs) return stamp;
  throw badInput(
    'Argument "writeId" has no valid timestamp. Pass the writeId exactly as the WRITE_UNCERTAIN error returned it.',
    'writeId',
    { value: writeId.slice(0, 64) },
  );
}
