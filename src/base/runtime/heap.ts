import { executionAsyncResource } from 'node:async_hooks';
import { totalmem } from 'node:os';
import { performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Clock } from './clock.ts';

const mebibyte = 1_048_576;
/** The part of the young generation that counts toward the heap limit. Nothing stays there, so more adds no capacity. */
const youngBytes = 48 * mebibyte;

/** Heap that a gateway uses without any request or cache: code, and uncollected garbage. */
export const baselineHeapBytes = 128 * mebibyte;

/** Returns the value that Node.js was given for `--max-old-space-size` or `--max-semi-space-size`. */
function flaggedMb(space: 'old' | 'semi'): number | undefined {
  const pattern = RegExp(`(?<=--max[-_]${space}[-_]space[-_]size=)[1-9]\\d*`, 'g');
  const value = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ').match(pattern)?.at(-1);
  return value === undefined ? undefined : Number(value);
}

const [oldSpaceMb, semiSpaceMb] = [flaggedMb('old'), flaggedMb('semi')];
/** The memory of the machine or the container, from which Node.js sizes the heap. */
const memoryMb = Math.min(totalmem(), process.constrainedMemory() || Infinity) / mebibyte;

/** Returns the size that Node.js 24 chooses, except that it chooses 1 MiB with 512 MiB of memory or less. */
function semiSpaceMbFor(availableMb: number): number {
  if (availableMb <= 1_024) return 16;
  return availableMb <= 2_048 ? 32 : 64;
}

/** Returns the flags that size the young generation for one of several processes, unless the operator has sized it. */
export function youngGenerationFlags(processes: number): readonly string[] {
  return semiSpaceMb ? [] : [`--max-semi-space-size=${semiSpaceMbFor(memoryMb / processes)}`];
}

/**
 * Replaces the process, under the same ID, if Node.js has chosen a young generation that most requests would outlive.
 * V8 reads its size only at startup. A channel to a parent process would not survive that.
 */
export function restartIfYoungGenerationIsTiny(): void {
  if (semiSpaceMb || memoryMb > 512 || process.channel || process.platform !== 'linux') return;
  const { execPath, execArgv, argv, env } = process;
  process.execve?.(
    execPath,
    [execPath, ...youngGenerationFlags(1), ...execArgv, ...argv.slice(1)],
    env,
  );
}

/** Returns the heap limit: that of the old generation plus 48 MiB. V8's own figure has the whole young generation. */
export function heapLimitBytes(): number {
  const total = getHeapStatistics().heap_size_limit;
  if (oldSpaceMb) return Math.min(total, oldSpaceMb * mebibyte + youngBytes);
  // It takes three semi-spaces, each a power of two. By default, that is less than a sixth of any heap.
  const young = semiSpaceMb
    ? 3 * 2 ** Math.ceil(Math.log2(semiSpaceMb)) * mebibyte
    : Math.min(3 * semiSpaceMbFor(memoryMb) * mebibyte, Math.floor(total / 6));
  return Math.min(total, total - young + youngBytes);
}

/**
 * Returns the unit in which long-lived memory is limited. All its uses take 6.5 shares (docs/reference/limits.md), and
 * with the requests' half of the heap above the baseline, they must fit in the old generation.
 */
export function heapShareBytes(): number {
  return Math.max(16 * mebibyte, Math.floor((heapLimitBytes() - baselineHeapBytes) / 11));
}

/** Returns the limit of a cache whose misses cost little. It is lower for a heap below about 1.5 GB. */
export function smallCacheBytes(): number {
  return Math.min(16_000_000, Math.floor(heapShareBytes() / 8));
}

/**
 * Returns how many keys background work may hold at once, if it cannot know their size. No request pays for them, and
 * a key at the default limit on values takes about 1 MiB with its copies.
 */
export function keysAtOnce(max: number): number {
  return Math.min(max, Math.floor(heapShareBytes() / mebibyte));
}

export interface Heap {
  /** Resident set size. V8's heap statistics omit the free pages that it retains. */
  bytes(): number;
  /** CPU time divided by elapsed time since the previous call. */
  cpuLoad(): number;
  /** Runs a blocking garbage collection that returns free pages to the operating system. */
  collect(): void;
}

/**
 * Tunes V8 for short-lived request objects.
 *
 * Every minor collection finds some requests in flight, so V8 would start allocating their objects in the old
 * generation, where garbage survives until the next full collection. With that disabled, the old generation grows
 * slowly, so a full collection can run at 1.5 times the live size instead of up to 4 times.
 */
export function tuneGcForRequests(): void {
  setFlagsFromString('--no-allocation-site-pretenuring');
  setFlagsFromString('--heap-growing-percent=50');
}

/** The part of the heap in which objects stay. A process dies when it is full. */
export interface OldGeneration {
  readonly limitBytes: number;
  /** Includes garbage. */
  usedBytes(): number;
  collect(): void;
}

/** The rest is for the requests that are already running, and for small ones. */
const fullShare = 0.75;
/** The time between two collections, as a multiple of the time that one takes. */
const collectionSpacing = 4;

/** Returns a function that reports whether live objects nearly fill the heap. It collects garbage if that is unclear. */
export function watchHeap(
  clock: Pick<Clock, 'monotonicMs'>,
  heap = processOldGeneration(),
): () => boolean {
  const isOver = (): boolean => heap.usedBytes() > fullShare * heap.limitBytes;
  let collectFromMs = -Infinity;
  return () => {
    if (!isOver()) return false;
    const startMs = clock.monotonicMs();
    if (startMs < collectFromMs) return true;
    heap.collect();
    const endMs = clock.monotonicMs();
    collectFromMs = endMs + collectionSpacing * (endMs - startMs);
    return isOver();
  };
}

function processOldGeneration(): OldGeneration {
  let gc: NodeJS.GCFunction | undefined;
  return {
    limitBytes: heapLimitBytes() - youngBytes,
    usedBytes: () =>
      getHeapSpaceStatistics()
        .filter((space) => !space.space_name.startsWith('new_'))
        .reduce((sum, space) => sum + space.space_used_size, 0),
    collect: () => (gc ??= garbageCollector())({ type: 'major', execution: 'sync' }),
  };
}

const checkIntervalMs = 5_000;
/**
 * Collecting while no request is in flight discards hidden classes and optimized code, which makes requests up to three
 * times slower for several seconds. Short pauses therefore do not count as idle.
 */
const minIdleMs = 60_000;
/** CPU load above which the process is serving requests, not just running background work. */
const busyThreshold = 0.05;
/** A collection takes about 250 ms, so smaller gains are not worth it. */
const minReclaimableBytes = 64 * 1_048_576;

/**
 * Returns memory to the operating system once the process is idle. V8 collects only on allocation and retains freed
 * pages, so an idle gateway would otherwise stay at its peak size. Runs until the process exits.
 */
export function releaseMemoryWhenIdle(clock: Clock, heap = processHeap()): void {
  let baselineBytes = heap.bytes();
  let idleMs = 0;
  const check = (): void => {
    idleMs = heap.cpuLoad() < busyThreshold ? idleMs + checkIntervalMs : 0;
    if (idleMs >= minIdleMs && heap.bytes() > baselineBytes + minReclaimableBytes) {
      heap.collect();
      baselineBytes = heap.bytes();
      heap.cpuLoad(); // do not count the collection as load
    }
    clock.after(checkIntervalMs, check);
  };
  clock.after(checkIntervalMs, check);
}

/**
 * Keeps one `process.nextTick` object alive to preserve its hidden class. Without it, V8 creates these objects five
 * times more slowly for the rest of the process.
 */
const retainedTicks: object[] = [];

/** Returns V8's `gc` function without making it global. */
function garbageCollector(): NodeJS.GCFunction {
  setFlagsFromString('--expose-gc');
  const gc = runInNewContext('gc') as NodeJS.GCFunction;
  setFlagsFromString('--no-expose-gc');
  return gc;
}

export function processHeap(): Heap {
  // V8's own collection after 8 idle seconds would discard optimized code. The flag exists only in some versions.
  if (process.versions.v8.startsWith('13.6.'))
    setFlagsFromString('--no-memory-reducer-favors-memory');
  const gc = garbageCollector();
  process.nextTick(() => retainedTicks.push(executionAsyncResource()));
  let last = sampleCpuTime();
  return {
    bytes: () => process.memoryUsage.rss(),
    cpuLoad() {
      const now = sampleCpuTime();
      const share = (now.cpuMs - last.cpuMs) / Math.max(1, now.atMs - last.atMs);
      last = now;
      return share;
    },
    // Only a last-resort collection releases pages.
    collect: () => gc({ type: 'major', execution: 'sync', flavor: 'last-resort' }),
  };
}

/** Uses CPU time because event loop utilization overstates the load on a busy machine. */
function sampleCpuTime(): { readonly atMs: number; readonly cpuMs: number } {
  const { user, system } = process.cpuUsage();
  return { atMs: performance.now(), cpuMs: (user + system) / 1_000 };
}
