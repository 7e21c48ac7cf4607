import { GatewayBudget } from '../../src/security/quotas/gateway-budget.ts';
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
  /** The size of its values, which the gateway learns after a round trip. */
  readonly bytes?: number;
}

/** One tenant's load: Poisson arrivals at `perSecond`, `clients` in a closed loop, or a `burst`. */
export interface Load {
  readonly work: Work;
  readonly perSecond?: number;
  readonly clients?: number;
  readonly burst?: number;
  /** With `perSecond`: an arrival is not sent while all of these connections are busy. */
  readonly connections?: number;
  /** The time at which the whole burst arrives. By default, it is spread over the first 500 ms. */
  readonly startMs?: number;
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
  /** The CPU time in the HTTP server, half to receive a request and half to respond, and the time to parse it. */
  readonly overhead?: { readonly httpMs: number; readonly parseMs: number };
  /** Turns off one mechanism, as a control. */
  readonly without?: 'delayed refusals' | 'sizes';
}

export interface Result {
  readonly outcome: 'done' | 'refused' | 'expired';
  readonly sentMs: number;
  readonly elapsedMs: number;
  readonly wasParsed: boolean;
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
      // The longest chain is that of a delayed refusal.
      for (let link = 0; link < 4; link += 1) await Promise.resolve();
    }
  }
}

/** Runs the real queue in a model of a gateway. Returns each load's results, and when the last response was sent. */
export async function simulate(scenario: Scenario) {
  const { loads, targetDelayMs, stallMs = 0, isMachineBusy, without } = scenario;
  const { httpMs = 0, parseMs = 0 } = scenario.overhead ?? {};
  const maxDelayed = without === 'delayed refusals' ? 0 : new GatewayBudget().maxDelayedRefusals;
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
    let busy = 0;
    const run = (done: () => void): void => {
      const { bytes, latencyMs, steps } = work;
      if (!bytes) return execute(work, steps, done);
      loop.after(latencyMs, () => {
        if (without !== 'sizes') queue.addLargeValues(tenant, bytes);
        execute(work, steps, done);
      });
    };
    const send = (sentMs: number) =>
      loop.at(sentMs, () => {
        if (busy >= (load.connections ?? Infinity)) return;
        busy += 1;
        loop.nowMs += httpMs / 2;
        const operation = { arrivedMs: loop.nowMs, timeoutMs };
        const wasParsed = !queue.refusesUnread(tenant);
        if (wasParsed) loop.nowMs += parseMs;
        const respond = (outcome: Result['outcome']): void => {
          loop.nowMs += httpMs / 2;
          own.push({ outcome, sentMs, elapsedMs: loop.nowMs - sentMs, wasParsed });
          endMs = loop.nowMs;
          // An earlier arrival that is still to be read has found no free connection.
          loop.endOfTick(() => (busy -= 1));
          if (clients > 0 && loop.nowMs < runMs) send(loop.nowMs + 1);
        };
        const start = (): void =>
          run(() => {
            queue.finish(tenant);
            respond('done');
          });
        const refuse = (outcome: Result['outcome']): void => {
          const delay = queue.refusals.delay(tenant.queue, operation, maxDelayed);
          if (delay) void delay.then(() => respond(outcome));
          else respond(outcome);
        };
        if (!wasParsed || queue.refuses(tenant, timeoutMs)) return refuse('refused');
        if (queue.tryStart(tenant)) return start();
        void queue
          .wait(tenant, operation)
          .then((turn) => (turn === 'started' ? start() : refuse('expired')));
      });
    for (let nth = 0; nth < clients + burst; nth += 1) send(load.startMs ?? random.next() * 500);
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
