import { TenantQueue } from '../../src/security/quotas/tenant-queue.ts';
import { WorkQueue } from '../../src/security/quotas/work-queue.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { ReplicaBacklog } from '../../src/base/runtime/replica-backlog.ts';
import { runSeed } from '../support/seed.ts';

/** An operation makes `steps` replica calls in a row. All times are per step. */
export interface Work {
  readonly steps: number;
  readonly cpuMs: number;
  readonly latencyMs: number;
  /** Time at the replicas, which serve one call at a time. */
  readonly replicaMs?: number;
}

/** One tenant's load: Poisson arrivals at `perSecond`, `clients` in a closed loop, or a `burst`. */
export interface Load {
  readonly work: Work;
  readonly perSecond?: number;
  readonly clients?: number;
  readonly burst?: number;
  readonly timeoutMs?: number;
  readonly weight?: number;
  /** Loads with the same name belong to one tenant. */
  readonly tenant?: string;
}

export interface Scenario {
  readonly loads: readonly Load[];
  readonly targetDelayMs?: number;
  /** The process stands still for this long, in the middle of the run. */
  readonly stallMs?: number;
  /** Other processes take the CPU for 15 ms in every 20. */
  readonly isMachineBusy?: boolean;
}

export interface Result {
  readonly outcome: 'done' | 'refused' | 'expired';
  readonly sentMs: number;
  readonly elapsedMs: number;
}

export const runMs = 8_000;

/** A single-threaded event loop in virtual time. A task that uses the CPU delays all others. */
class EventLoop {
  nowMs = 0;
  readonly #tasks: { atMs: number; run?: () => void }[] = [];

  monotonicMs = (): number => this.nowMs;
  after = (delayMs: number, run: () => void) => this.at(this.nowMs + delayMs, run);
  endOfTick = (run: () => void): void => void this.after(0, run);

  at(atMs: number, run: () => void): () => void {
    const task = { atMs, run };
    let [low, high] = [0, this.#tasks.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#tasks[middle].atMs > atMs) low = middle + 1;
      else high = middle;
    }
    this.#tasks.splice(low, 0, task);
    return () => (task.run = undefined);
  }

  async run(): Promise<void> {
    for (let task; (task = this.#tasks.pop());) {
      if (!task.run) continue;
      this.nowMs = Math.max(this.nowMs, task.atMs);
      task.run();
      await Promise.resolve();
    }
  }
}

/** Runs the real queue in a model of a gateway. Returns each load's results, and when the last response was sent. */
export async function simulate({ loads, targetDelayMs, stallMs = 0, isMachineBusy }: Scenario) {
  const loop = new EventLoop();
  const random = seededRandom(runSeed);
  const backlog = new ReplicaBacklog();
  const replicaDelayMs = (nowMs) => backlog.delayMs(nowMs);
  const queue = new WorkQueue({ clock: loop, targetDelayMs, replicaDelayMs });
  const tenants = new Map();
  let [replicaFreeMs, endMs] = [0, 0];

  function execute(work: Work, steps: number, done: () => void): void {
    if (steps === 0) return done();
    loop.nowMs += work.cpuMs;
    const { latencyMs, replicaMs = 0 } = work;
    const waitedMs = Math.max(0, replicaFreeMs - loop.nowMs);
    replicaFreeMs = loop.nowMs + waitedMs + replicaMs;
    loop.at(replicaFreeMs + latencyMs, () => {
      backlog.observe('r', { waitedMs, roundTripMs: replicaMs + latencyMs }, loop.nowMs);
      execute(work, steps - 1, done);
    });
  }

  const results = loads.map((load, index) => {
    const { work, perSecond, clients = 0, burst = 0, timeoutMs = 2_000, weight } = load;
    const name = load.tenant ?? index;
    const tenant = tenants.get(name) ?? { quota: { weight }, queue: new TenantQueue() };
    tenants.set(name, tenant);
    const own: Result[] = [];
    const send = (sentMs: number) =>
      loop.at(sentMs, () => {
        const respond = (outcome: Result['outcome']): void => {
          own.push({ outcome, sentMs, elapsedMs: loop.nowMs - sentMs });
          endMs = loop.nowMs;
          if (clients > 0 && loop.nowMs < runMs) send(loop.nowMs + 1);
        };
        const start = (): void =>
          execute(work, work.steps, () => {
            queue.finish(tenant);
            respond('done');
          });
        if (queue.refusesUnread(tenant) || queue.refuses(tenant, timeoutMs))
          return respond('refused');
        if (queue.tryStart(tenant)) return start();
        void queue
          .wait(tenant, { arrivedMs: loop.nowMs, timeoutMs })
          .then((turn) => (turn === 'started' ? start() : respond('expired')));
      });
    for (let nth = 0; nth < clients + burst; nth += 1) send(random.next() * 500);
    const gapMs = (): number => (-Math.log(1 - random.next()) * 1_000) / (perSecond ?? 0);
    for (let atMs = gapMs(); atMs < runMs; atMs += gapMs()) send(atMs);
    return own;
  });
  loop.at(runMs / 2, () => (loop.nowMs += stallMs));
  for (let atMs = 0; isMachineBusy && atMs < runMs; atMs += 20)
    loop.at(atMs, () => (loop.nowMs += 15));
  await loop.run();
  return { results, endMs, queue };
}
