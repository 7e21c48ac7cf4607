import {
  carriesWrite,
  emptyCell,
  latestUs,
  visibleVersions,
  type Cell,
} from '../../causality/cell.ts';
import { PI, type Dot } from '../../causality/dot.ts';
import { settlementOf } from '../../causality/outcomes.ts';
import type { WriteName } from '../../causality/write-id.ts';
import { hasSuccessor } from '../../merging/duplicates.ts';
import type { LoggedWrites } from '../../replica/write-history.ts';
import type { Deps } from '../deps.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import { replicateCell } from '../read/read-covering.ts';
import { read } from '../read/read.ts';
import { withKeyPlacement } from '../topology-retry.ts';
import {
  readAfterCommits,
  readLogs,
  resolveOrFence,
  uncertainError,
  appliedUnlessExpired,
  type UncertainWrite,
  type Resolution,
} from './resolve.ts';
import { cellsOf } from '../attempt.ts';

interface Request {
  readonly plan: Plan;
  readonly name: WriteName & UncertainWrite;
}

interface WriteLocation {
  /** Undefined unless a majority holds the write, its replacement or its fence. */
  readonly resolution: Resolution | undefined;
  /** The state of a majority. */
  readonly cell: Cell;
  /** The dots under which the change logs list the write. */
  readonly dots: readonly Dot[];
  readonly logs: readonly LoggedWrites[];
  /** The IDs of the primaries that did not respond. */
  readonly unreachable: readonly string[];
}

/** The assumed maximum clock skew between gateways. */
const clockMarginMs = 250;

/**
 * Resolves an acknowledged write, which is never fenced.
 *
 * Rejects like a quorum read, or with WRITE_UNCERTAIN if no reachable replica has the write.
 */
export function resolveAcknowledged(
  deps: Deps,
  key: PlacedKey,
  { plan, name }: Request,
): Promise<Resolution> {
  return withKeyPlacement(deps, { key, plan }, async (current, plan) => {
    const { resolution, cell, dots, unreachable } = await locate(deps, current, { plan, name });
    if (resolution) return resolution;
    // A majority accepted the write, and it is no longer visible.
    if (dots.some(({ actor }) => actor === PI)) return 'SUPERSEDED';
    // An LWW write that lost on arrival is in no log.
    const hasLost = current.convergence.isLww && latestUs(cell.context) >= name.sinceUs;
    if (hasLost && unreachable.length === 0) return 'SUPERSEDED';
    const holders =
      unreachable.length > 0 ? `on ${unreachable.join(', ')}` : 'in a hint or a lost database';
    const reason = `it was acknowledged, but no reachable replica has it. It may be ${holders}`;
    throw uncertainError(current, name, reason);
  });
}

/**
 * Resolves a write that may be fenced only if no replica has it or can still accept it. This applies to a write that
 * may have been acknowledged, and to a document update, which the next version on its replica absorbs so that a fence
 * cannot hide it.
 *
 * Rejects like `resolveOrFence`, or with WRITE_UNCERTAIN if a replica that may have the write is unreachable.
 */
export function resolveWithAllReplicas(
  deps: Deps,
  key: PlacedKey,
  { plan, name }: Request,
): Promise<Resolution> {
  const { clock } = deps;
  return withKeyPlacement(deps, { key, plan }, async (current, plan) => {
    for (;;) {
      const inFlightMs = (name.untilUs ?? 0) / 1_000 + clockMarginMs - clock.nowMs();
      const location = await locate(deps, current, { plan, name });
      if (location.resolution) return location.resolution;
      const reason = uncertaintyReason(current, location);
      if (reason !== undefined) throw uncertainError(current, name, reason);
      if (inFlightMs <= 0) return resolveOrFence(deps, current, { plan, uncertain: name });
      if (clock.monotonicMs() + inFlightMs >= plan.deadlineMs)
        throw uncertainError(
          current,
          name,
          'it may still be in flight. Call resolveWrite again after the write has timed out',
        );
      await clock.sleep(inFlightMs);
    }
  });
}

/** Explains why a replica may hold a write that the majority lacks. Returns undefined if none can. */
function uncertaintyReason(
  key: PlacedKey,
  { dots, logs, unreachable }: WriteLocation,
): string | undefined {
  const unread = [...key.targets, ...key.fallbacks].filter(
    ({ replica }) =>
      unreachable.includes(replica.id) ||
      !logs.some(({ incarnation, complete }) => complete && incarnation === replica.incarnation),
  );
  if (dots.some(({ actor }) => actor !== PI))
    return 'a replica has stored it, but it has not reached a majority yet. Do not repeat the write; call resolveWrite again';
  if (unread.length === 0) return undefined;
  const names = unread.map(({ replica }) => replica.id).join(', ');
  return `it may be on ${names}, whose change log cannot be read. Call resolveWrite again when all replicas are reachable, or retry the write if it has an idempotencyKey`;
}

/** Replicates the reachable primaries' state to a majority, then searches it and the change logs for the write. */
async function locate(deps: Deps, key: PlacedKey, { plan, name }: Request): Promise<WriteLocation> {
  const { writeId } = name;
  const { attempts } = await readAfterCommits(deps, key, plan);
  const unreachable = attempts.flatMap(({ target, reply }) => (reply ? [] : [target.replica.id]));
  const joined = cellsOf(attempts).reduce(key.convergence.join, emptyCell);
  // Safe to ignore: the read below then fails or returns less, which leaves the write unresolved.
  await replicateCell(deps, key, { plan, cell: joined }).catch(() => undefined);
  const { cell } = await read(deps, key, plan);
  const isOfWrite = (version: LoggedWrites['versions'][number]) => carriesWrite(version, writeId);
  const partial = { cell, unreachable, dots: [], logs: [] };
  const { settlement } = settlementOf(cell, writeId) ?? {};
  if (settlement?.verdict) return { ...partial, resolution: settlement.verdict };
  const versions = visibleVersions(cell);
  const version = versions.find((candidate) => candidate.writeId === writeId);
  if (version) {
    const isReplaced = hasSuccessor(version, versions, cell.outcomes);
    return {
      ...partial,
      resolution: isReplaced ? 'SUPERSEDED' : appliedUnlessExpired(deps, cell, writeId),
    };
  }
  const dotsIn = (logs: readonly LoggedWrites[]): readonly Dot[] =>
    logs.flatMap(({ versions }) => versions.filter(isOfWrite).map(({ dot }) => dot));
  const isCovered = (logs: readonly LoggedWrites[]): boolean =>
    dotsIn(logs).some(
      ({ actor, counter }) =>
        actor !== PI && key.convergence.reflects(cell, new Map([[actor, counter]])),
    );
  const logs = await readLogs(deps, key, { plan, uncertain: name, ballots: [], enough: isCovered });
  const resolution = isCovered(logs) ? 'SUPERSEDED' : undefined;
  return { ...partial, dots: dotsIn(logs), logs, resolution };
}
