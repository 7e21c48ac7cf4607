import type { Scenario } from './scenario.ts';
import {
  applicationGrowing,
  applicationGrowingInRegions,
} from './workloads/application/growing.ts';
import { application } from './workloads/application/scenario.ts';
import { availability } from './workloads/availability.ts';
import { causal } from './workloads/causal.ts';
import { changes, changesMoved, changesOfKeys, changesRelocated } from './workloads/changes.ts';
import { changesReplaced } from './workloads/changes-replaced.ts';
import { clocks } from './workloads/clocks.ts';
import { cutting } from './workloads/cutting.ts';
import { deletions } from './workloads/deletions.ts';
import { linearizableDisks, quorumDisks, quorumStandbys } from './workloads/disks.ts';
import { erasure, erasureLeader } from './workloads/erasure.ts';
import { handoff, outages, sloppy, strays } from './workloads/handoff.ts';
import { indexes } from './workloads/indexes/indexes.ts';
import { linearizableAlone } from './workloads/alone.ts';
import {
  followers,
  leader,
  leaderCrowd,
  leaderDisks,
  leaderSwitched,
  resolveLeader,
} from './workloads/leader.ts';
import { linearizable } from './workloads/linearizable.ts';
import { livePages, livePagesMoving } from './workloads/live-pages/scenario.ts';
import { loneWriter } from './workloads/lone-writer.ts';
import { merging } from './workloads/merging.ts';
import { mixed } from './workloads/mixed.ts';
import { moving, singleMoving } from './workloads/moving.ts';
import { oneLww } from './workloads/one-lww.ts';
import { oneSiblings } from './workloads/one-siblings.ts';
import { ownership } from './workloads/ownership/ownership.ts';
import { pushes } from './workloads/pushes.ts';
import { quorum, quorumBatches, quorumPartial } from './workloads/quorum.ts';
import { range } from './workloads/range.ts';
import { regions } from './workloads/regions/regions.ts';
import { regionsMoving } from './workloads/regions/regions-moving.ts';
import { repair } from './workloads/repair.ts';
import { resolve, resolveLinearizable, resolveNewest } from './workloads/resolve.ts';
import { failover, failoverMerging } from './workloads/failover.ts';
import { retried } from './workloads/retried.ts';
import { retriedLate } from './workloads/retried-late.ts';
import { resolveSafely } from './workloads/resolve-safely.ts';
import { strictContext } from './workloads/strict-context.ts';
import { session } from './workloads/session.ts';
import { sessionBulk } from './workloads/session-bulk.ts';
import { sessionNewest } from './workloads/session-newest.ts';
import { staleness } from './workloads/staleness.ts';
import { stallsMoving } from './workloads/stalls.ts';
import { bank, bankBackups } from './workloads/transactions/bank.ts';
import { listAppend } from './workloads/transactions/list-append.ts';
import { uniqueBuild } from './workloads/transactions/unique-build.ts';
import { uniqueNames, uniqueNamesBackups } from './workloads/transactions/unique-names.ts';
import { trimmed } from './workloads/trimmed.ts';
import { undo } from './workloads/undo.ts';
import { userWrites } from './workloads/user-writes/user-writes.ts';
import { validatedReads } from './workloads/validated-reads/validated-reads.ts';

export const scenarios: readonly Scenario[] = [
  oneSiblings,
  oneLww,
  repair,
  quorum,
  quorumPartial,
  quorumBatches,
  retried,
  retriedLate,
  failover,
  failoverMerging,
  trimmed,
  quorumDisks,
  quorumStandbys,
  handoff,
  sloppy,
  outages,
  strays,
  session,
  sessionBulk,
  sessionNewest,
  causal,
  linearizable,
  linearizableDisks,
  linearizableAlone,
  leader,
  leaderCrowd,
  leaderDisks,
  leaderSwitched,
  erasure,
  erasureLeader,
  followers,
  strictContext,
  ownership,
  mixed,
  merging,
  loneWriter,
  resolve,
  resolveLinearizable,
  resolveLeader,
  resolveNewest,
  resolveSafely,
  range,
  indexes,
  deletions,
  changes,
  changesOfKeys,
  changesMoved,
  changesReplaced,
  changesRelocated,
  availability,
  clocks,
  regions,
  staleness,
  ...[quorum, linearizable, leader, session, causal].map((scenario) => moving(scenario)),
  ...[oneSiblings, oneLww].map((scenario) => moving(scenario)),
  moving(repair, { slowness: 2 }),
  ...[quorumDisks, quorumStandbys, linearizableDisks, linearizableAlone].map((scenario) =>
    moving(scenario),
  ),
  ...[sessionBulk, sessionNewest, mixed, merging, deletions, followers].map((scenario) =>
    moving(scenario),
  ),
  ...[resolve, resolveLinearizable, resolveNewest, resolveLeader].map((scenario) =>
    moving(scenario),
  ),
  ...[leaderDisks, leaderSwitched, changes, changesOfKeys, changesMoved].map((scenario) =>
    moving(scenario),
  ),
  ...[range, handoff, sloppy, outages, strays].map((scenario) =>
    moving(scenario, { initialMembers: 4 }),
  ),
  ...[quorum, linearizable, leader, session, changes, range].map((scenario) => cutting(scenario)),
  moving(indexes, { slowness: 2 }),
  moving(trimmed, { slowness: 1 }),
  moving(erasure, { slowness: 3 }),
  singleMoving,
  stallsMoving,
  regionsMoving,
  bank,
  listAppend,
  uniqueNames,
  uniqueBuild,
  bankBackups,
  uniqueNamesBackups,
  undo,
  pushes,
  userWrites,
  validatedReads,
  application,
  applicationGrowing,
  applicationGrowingInRegions,
  livePages,
  livePagesMoving,
];
