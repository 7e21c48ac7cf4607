import type { Random } from '../../src/base/runtime/random.ts';
import type { TestCluster } from '../support/cluster.ts';
import type { Archive } from './archive.ts';
import type { BankSoak } from './bank.ts';
import { pause } from './client.ts';
import { faultDefinitions, type FaultKind, type SequentialKind } from './fault-kinds.ts';
import type { GatewayProcess } from './gateways.ts';
import type { SmallDisk } from './small-disk.ts';
import type { KillLock } from './kill-lock.ts';

/** An injected fault. Times use the history's clock. */
export interface Fault {
  readonly kind: FaultKind;
  readonly target: string;
  readonly startNs: number;
  endNs: number | undefined;
}

/** Duration of the pause between faults and of a fault. */
export interface FaultTiming {
  readonly calmMs: number;
  readonly awayMs: number;
}

const maxMoveUnderFaultsMs = 90_000;

/** Scales the durations so that short runs also get every fault. */
export function faultTimingFor(roundMs: number, kinds: number): FaultTiming {
  const unitMs = Math.min(3_000, roundMs / (3 * kinds));
  return { calmMs: unitMs, awayMs: unitMs * 1.3 };
}

/** The targets of faults. */
export interface FaultTargets {
  readonly cluster: TestCluster;
  readonly gateways: readonly GatewayProcess[];
  readonly random: Random;
  readonly smallDisk: SmallDisk | undefined;
  readonly archive: Archive;
  readonly bank: BankSoak;
  /** Returns the current leader of the busiest key in `accounts`. */
  readonly leader: () => Promise<string>;
  /** Sleeps, but returns early when the round ends. */
  readonly rest: (ms: number) => Promise<void>;
}

interface Nemesis extends Omit<FaultTargets, 'rest'> {
  readonly kinds: readonly SequentialKind[];
  /** Those that no earlier round has run. */
  readonly untried: readonly SequentialKind[];
  readonly pace: FaultTiming;
  readonly turn: KillLock;
  readonly untilMs: number;
  readonly isOver: () => boolean;
  readonly tick: () => number;
  readonly say: (line: string) => void;
  /** Resolves when every gateway reaches every replica again. */
  readonly whole: () => Promise<void>;
}

/**
 * Injects faults one at a time until the round is nearly over, waiting for full recovery between them. Every kind runs
 * once before any repeats.
 */
export async function injectFaults(nemesis: Nemesis, faults: Fault[]): Promise<void> {
  const { random, pace, kinds, untried } = nemesis;
  if (kinds.length === 0) return;
  const neededMs = pace.awayMs * 2 + 500;
  let open = [...untried];
  for (;;) {
    await letMoveFinish(nemesis, faults);
    await rest(nemesis, pace.calmMs * (0.5 + random.next()));
    const isLate = performance.now() + neededMs > nemesis.untilMs;
    if (nemesis.isOver() || (isLate && hasRunEveryKind(faults, untried))) return;
    if (open.length === 0) open = [...kinds];
    const [kind] = open.splice(Math.floor(random.next() * open.length), 1);
    const unlock = await inject(nemesis, faults, kind!);
    await nemesis.whole();
    unlock();
  }
}

/** A move waits for every replica, so on a slow machine, faults that follow each other closely would stall it forever. */
async function letMoveFinish({ tick, isOver }: Nemesis, faults: readonly Fault[]): Promise<void> {
  const move = faults.findLast(({ kind }) => kind === 'topology');
  if (!move || tick() - move.startNs < maxMoveUnderFaultsMs * 1e6) return;
  while (move.endNs === undefined && !isOver()) await pause(50);
}

/** Returns whether every kind of fault has run to completion. */
export function hasRunEveryKind(faults: readonly Fault[], kinds: readonly FaultKind[]): boolean {
  return kinds.every((kind) =>
    faults.some((item) => item.kind === kind && item.endNs !== undefined),
  );
}

/** Runs one fault. Returns a function that releases the lock on killing gateways. */
async function inject(
  nemesis: Nemesis,
  faults: Fault[],
  kind: SequentialKind,
): Promise<() => void> {
  const { random, pace, turn, say } = nemesis;
  const definition = faultDefinitions[kind];
  const unlock = definition.alone ? await turn.acquire() : () => undefined;
  const victims: FaultTargets = { ...nemesis, rest: (ms) => rest(nemesis, ms) };
  const targeted = await definition.aim(victims);
  const { target, line } = targeted;
  const fault: Fault = { kind, target, startNs: nemesis.tick(), endNs: undefined };
  say(line);
  faults.push(fault);
  await targeted.begin();
  const awayMs = pace.awayMs * (1 + random.next());
  await rest(nemesis, awayMs / 2);
  // Sometimes kill a gateway too, leaving its work to the other gateway and two replicas.
  if (definition.alone || random.next() > 0.3) await rest(nemesis, awayMs / 2);
  else (await inject(nemesis, faults, 'kill of a gateway'))();
  fault.endNs = nemesis.tick();
  await targeted.end();
  say(`${kind} (${target}) is over`);
  return unlock;
}

async function rest({ isOver }: Nemesis, ms: number): Promise<void> {
  const untilMs = performance.now() + ms;
  while (!isOver() && performance.now() < untilMs) await pause(50);
}
