import { appendFileSync } from 'node:fs';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { History, printHistory, type Operation } from '../simulation/history.ts';
import type { TestCluster } from '../support/cluster.ts';
import { ApplicationSoak } from './application/application.ts';
import type { Archive } from './archive.ts';
import { BackupSoak } from './backups.ts';
import { BankSoak } from './bank.ts';
import { allGroups, checkAvailable, checkInTime, checkRound, type Verdict } from './checks.ts';
import type { RoundContext } from './client.ts';
import { sequentialKinds, type FaultKind } from './fault-kinds.ts';
import { faultTimingFor, hasRunEveryKind, injectFaults, type Fault } from './faults.ts';
import { IndexSoak } from './indexes.ts';
import type { KillLock } from './kill-lock.ts';
import type { Layout } from './layout.ts';
import type { Moves } from './moves.ts';
import type { SoakOptions } from './options.ts';
import { count, type Part } from './part.ts';
import { busiestLeader, settle, waitForRecovery, type Endpoints } from './recovery.ts';
import { RegionSoak } from './regions.ts';
import { countByCode, countByLevel } from './report.ts';
import type { RoundResult } from './result.ts';
import { RulesSoak } from './rules/rules.ts';
import type { SmallDisk } from './small-disk.ts';
import { work } from './workload.ts';

/** State shared by all rounds of a run. */
export interface SoakContext extends Endpoints {
  readonly options: SoakOptions;
  readonly cluster: TestCluster;
  readonly layout: Layout;
  readonly archive: Archive;
  readonly smallDisk: SmallDisk | undefined;
  readonly kinds: readonly FaultKind[];
  readonly moves: Moves | undefined;
  readonly turn: KillLock;
  readonly nowMs: () => number;
  readonly say: (line: string) => void;
  readonly isStopped: () => boolean;
  processes: number;
  values: number;
}

interface Round {
  readonly round: number;
  readonly arena: RoundContext;
  readonly faults: readonly Fault[];
  readonly parts: readonly Part[];
}

interface RoundPlan {
  readonly round: number;
  /** The kinds of fault that no earlier round has run. */
  readonly untried: readonly FaultKind[];
  readonly maxMs: number;
  readonly maxOperations: number;
}

/** Limits how long a round is extended. With regions, recovery from each fault takes longer. */
const faultsLateMs = { plain: 180_000, withRegions: 900_000 };
const progressMs = 5_000;

/** Runs and checks one round on new keys. */
export async function runRound(
  context: SoakContext,
  { round, untried, maxMs, maxOperations }: RoundPlan,
): Promise<RoundResult> {
  const { options, cluster, gateways, kinds, archive, smallDisk, moves, turn, say } = context;
  // The proxies run in this process, so gateways saw the replicas as down during the last check.
  await waitForRecovery(context);
  const faults: Fault[] = [];
  let untilMs = Infinity;
  let hasFailed = false;
  const maxLateMs = options.regions ? faultsLateMs.withRegions : faultsLateMs.plain;
  const isOver = (): boolean => {
    const isFull = arena.history.operations.length >= maxOperations;
    const lateMs = performance.now() - untilMs;
    // On a slow machine, extend the round until every kind of fault has run.
    const isTime = lateMs > 0 && (hasRunEveryKind(faults, untried) || lateMs > maxLateMs);
    return hasFailed || isFull || isTime || context.isStopped();
  };
  const arena = openArena(context, round, isOver);
  const tick = (): number => arena.history.tick();
  const bank = new BankSoak(arena, { cluster, round });
  const parts: Part[] = [
    bank,
    new BackupSoak(arena, { cluster, banks: bank.banks }),
    new IndexSoak(arena, round, options.regions),
  ];
  if (options.rules) parts.push(new RulesSoak(arena, round, options.control === 'rules'));
  if (options.application) parts.push(new ApplicationSoak(arena, round, options.regions));
  if (options.regions) parts.push(new RegionSoak(arena, round));
  await Promise.all(parts.map((part) => part.prepare()));

  const startMs = context.nowMs();
  untilMs = performance.now() + maxMs;
  const progress = setInterval(() => report(context, { arena, faults, startMs }), progressMs);
  const nemesis = {
    ...{ cluster, gateways, archive, smallDisk, bank, turn, untilMs, isOver, tick, say },
    kinds: sequentialKinds.filter((kind) => kinds.includes(kind)),
    untried: sequentialKinds.filter((kind) => untried.includes(kind)),
    random: seededRandom(arena.seed),
    pace: faultTimingFor(maxMs, kinds.length),
    whole: () => waitForRecovery(context),
    leader: () => busiestLeader(context, round),
  };
  const background = Promise.all([
    injectFaults(nemesis, faults),
    moves?.run(faults, { tick, isOver }),
    ...parts.map((part) => part.run(faults)),
  ]);
  background.catch(() => (hasFailed = true));
  await work(arena, { clients: options.clients, round }).finally(() => clearInterval(progress));
  const seconds = (context.nowMs() - startMs) / 1000;
  await background;
  await moves?.settle(faults, { tick });
  return { ...(await check(context, { round, arena, faults, parts })), seconds };
}

async function check(
  context: SoakContext,
  { round, arena, faults, parts }: Round,
): Promise<Omit<RoundResult, 'seconds'>> {
  const { options, cluster, archive, moves, say } = context;
  say(`round ${round}: clients are done; waiting for background work and reading every key once`);
  await settle(arena, round);
  const { operations } = arena.history;
  say(`round ${round}: checking ${operations.length.toLocaleString('en')} operations`);
  const members = moves?.members ?? cluster.replicas.map(({ id }) => id);
  const verdicts: Verdict[] = [];
  for (const part of parts) verdicts.push(...(await part.check({ cluster, faults, members })));
  if (options.history !== undefined) write(options.history, operations);
  verdicts.push(...(await checkRound(operations, { cluster, archive, round, members })));
  const overall = Object.entries({
    'every fault is survived': checkAvailable(operations, faults),
    'responses in time': checkInTime(operations, options.slackMs),
    'no unexpected errors': arena.problems,
  }).map(([checker, violations]) => {
    return { group: allGroups, checker, operations: operations.length, violations, tookMs: 0 };
  });
  const byKind = Map.groupBy(faults, ({ kind }) => kind);
  return {
    operations: operations.length,
    counts: countByLevel(operations, faults),
    codes: countByCode(operations),
    faults: new Map([...byKind].map(([kind, group]) => [kind, group.length])),
    activity: new Map([
      ['keys from a cache', count(operations, ({ isValidated }) => isValidated === true)],
      ...parts.flatMap((part) => [...part.activity(faults)]),
    ]),
    verdicts: [...verdicts, ...overall],
  };
}

function openArena(context: SoakContext, round: number, isOver: () => boolean): RoundContext {
  return {
    seed: context.options.seed + round * 7_919,
    history: new History(context.nowMs),
    gateways: context.gateways,
    http: context.http,
    problems: [],
    stepMs: context.options.stepMs,
    newProcess: () => (context.processes += 1),
    newValue: () => (context.values += 1),
    isOver,
  };
}

function write(file: string, operations: readonly Operation[]): void {
  for (let from = 0; from < operations.length; from += 5_000) {
    appendFileSync(file, `${printHistory(operations.slice(from, from + 5_000))}\n`);
  }
}

function report(
  context: SoakContext,
  { arena, faults, startMs }: { arena: RoundContext; faults: readonly Fault[]; startMs: number },
): void {
  const { operations } = arena.history;
  const done = operations.filter(({ tookMs }) => tookMs !== undefined);
  const unknown = done.filter(({ status }) => status === 'unknown').length;
  const rate = operations.length / ((context.nowMs() - startMs) / 1000);
  const open = faults.filter(({ endNs }) => endNs === undefined);
  const now = open.map(({ kind, target }) => `${kind} (${target})`).join(', ') || 'no fault';
  context.say(
    `${operations.length.toLocaleString('en')} operations, ${rate.toFixed(0)}/s, ${unknown} unknown, ${now}`,
  );
}
