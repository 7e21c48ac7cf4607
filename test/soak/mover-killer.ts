import { pause } from './client.ts';
import type { GatewayProcess } from './gateways.ts';
import type { KillLock } from './kill-lock.ts';

/** A statement that only the mover sends, and the replicas to watch for it. */
interface Mark {
  readonly statement: string;
  readonly at: 'any' | 'coming';
}

const closing: Mark = { statement: 'quorate_raise_epoch', at: 'any' };
const copying: Mark = { statement: 'quorate_rows_in', at: 'any' };
/** FILL also requests digests, so this marks the comparison only after the second fence. */
const comparing: Mark = { statement: 'quorate_buckets_', at: 'coming' };
const emptying: Mark = { statement: 'quorate_collect', at: 'any' };

/** A point at which to kill the mover: the last of these marks, seen in order. */
interface KillPoint {
  readonly step: string;
  readonly marks: readonly Mark[];
}

/** Every step of the mover in `src/data/topology`. */
const killPoints: readonly KillPoint[] = [
  { step: 'FILL: fencing the replicas', marks: [closing] },
  { step: 'FILL: copying', marks: [closing, copying] },
  { step: 'JOINT: fencing the replicas', marks: [closing, copying, closing] },
  { step: 'JOINT: comparing', marks: [closing, copying, closing, comparing] },
  { step: 'NEW: fencing the replicas', marks: [closing, copying, closing, comparing, closing] },
  { step: 'NEW: clearing the old replicas', marks: [closing, emptying] },
];

const awayMs = 1_000;

interface KillDeps {
  readonly gateways: readonly GatewayProcess[];
  /** Joining replicas. */
  readonly coming: readonly string[];
  /** Lock on killing gateways, shared with other faults. */
  readonly turn: KillLock;
  readonly isOver: () => boolean;
  readonly say: (line: string) => void;
}

/** Kills the gateway that moves data at each step in rotation, and counts the kills. */
export class MoverKiller {
  readonly hits = new Map(killPoints.map(({ step }) => [step, 0]));

  /**
   * Kills the mover at the least-tested step of this change. Its last statement is held back and reaches the replica
   * after the kill. Does nothing if the change finishes first.
   */
  async killOnce(deps: KillDeps): Promise<void> {
    const { coming, turn, say } = deps;
    const { step, marks } = this.#next(coming.length > 0);
    for (const [index, mark] of marks.entries()) {
      const isLast = index === marks.length - 1;
      const found = await intercept(mark, { ...deps, isGood: () => !isLast || turn.isFree });
      if (!found) return;
      const { gateway, release } = found;
      const unlock = isLast ? turn.tryAcquire() : undefined;
      if (!unlock) {
        release();
        continue;
      }
      say(`kill -9 of ${gateway.name}, which moves the data: ${step}`);
      this.hits.set(step, this.hits.get(step)! + 1);
      await gateway.kill();
      release();
      await pause(awayMs);
      await gateway.start();
      unlock();
    }
  }

  #next(hasNewcomers: boolean): KillPoint {
    const possible = killPoints.filter(
      ({ marks }) => hasNewcomers || marks.every(({ at }) => at === 'any'),
    );
    const hitsOf = ({ step }: KillPoint): number => this.hits.get(step)!;
    // On a tie, prefer steps that only occur when replicas join.
    const rarity = ({ marks }: KillPoint): number => (marks.includes(comparing) ? marks.length : 0);
    return possible.toSorted((a, b) => hitsOf(a) - hitsOf(b) || rarity(b) - rarity(a))[0]!;
  }
}

interface Found {
  readonly gateway: GatewayProcess;
  readonly release: () => void;
}

/** Holds back the first matching statement and returns its gateway, or undefined if the change ends first. */
async function intercept(
  { statement, at }: Mark,
  {
    gateways,
    coming,
    isOver,
    isGood,
  }: Pick<KillDeps, 'gateways' | 'coming' | 'isOver'> & { readonly isGood: () => boolean },
): Promise<Found | undefined> {
  let found: Found | undefined;
  const proxies = gateways.flatMap((gateway) =>
    gateway.paths.replicas
      .filter(({ id }) => at === 'any' || coming.includes(id))
      .map(({ id }) => ({ gateway, proxy: gateway.paths.to(id) })),
  );
  let isPast = false;
  const matches = (request: string): boolean => !isPast && request.includes(statement) && isGood();
  for (const { gateway, proxy } of proxies)
    void proxy.holdBack(matches).then((release) => {
      if (isPast) return release();
      isPast = true;
      found = { gateway, release };
    });
  while (!found && !isOver()) await pause(5);
  isPast = true;
  return found;
}
