import type { Random } from '../../../src/base/runtime/random.ts';
import { Hold, type Message, type Pattern } from './holds.ts';

/** Network conditions. Probabilities apply per message and direction. */
export interface NetworkConditions {
  readonly loss: number;
  /** Probability that a message takes up to `farMs` instead of `nearMs`, which causes reordering. */
  readonly tail: number;
  readonly nearMs: number;
  readonly farMs: number;
  /** Probability that a request runs twice. The second response is dropped. */
  readonly duplicate: number;
}

/** Conditions during setup and after the faults end: no loss and no long delays. */
export const calm: NetworkConditions = { loss: 0, tail: 0, nearMs: 2, farMs: 2, duplicate: 0 };

/** Traffic class of a message. */
export type Lane = 'data' | 'hints' | 'register' | 'moves';

/** Drops or delays each message between processes independently. */
export class Network {
  weather: NetworkConditions = calm;
  readonly #chances: Readonly<Record<Lane, Random>>;
  readonly #cut = new Set<string>();
  readonly #blocked = new Set<string>();
  /** The region of each process that has one. */
  readonly #regions = new Map<string, string>();
  /** The number of overlapping partitions per direction between two regions. */
  readonly #regionCuts = new Map<string, number>();
  readonly #crossingMs: number;
  #holds: Hold[] = [];

  /** `crossingMs` is added to each message between regions. */
  constructor(chances: Readonly<Record<Lane, Random>>, crossingMs = 0) {
    this.#chances = chances;
    this.#crossingMs = crossingMs;
  }

  locate(process: string, region: string | undefined): void {
    if (region !== undefined) this.#regions.set(process, region);
  }

  regionOf(process: string): string | undefined {
    return this.#regions.get(process);
  }

  /** Drops messages into a region, out of it, or both. Returns a function that ends the partition. */
  cutRegion(region: string, direction: 'in' | 'out' | 'both'): () => void {
    const others = new Set(this.#regions.values()).difference(new Set([region]));
    const paths = [...others].flatMap((other) => [
      ...(direction === 'out' ? [] : [`${other}>${region}`]),
      ...(direction === 'in' ? [] : [`${region}>${other}`]),
    ]);
    const count = (step: number): void => {
      for (const path of paths)
        this.#regionCuts.set(path, Math.max(0, (this.#regionCuts.get(path) ?? 0) + step));
    };
    count(1);
    return () => count(-1);
  }

  /** Drops everything from one process to another, in this direction only. */
  cut(from: string, to: string): void {
    this.#cut.add(`${from}>${to}`);
  }

  reconnect(from: string, to: string): void {
    this.#cut.delete(`${from}>${to}`);
  }

  /** Drops a process's calls for one key, such as that of a system record. */
  block(process: string, key: string): void {
    this.#blocked.add(`${process} ${key}`);
  }

  unblock(process: string, key: string): void {
    this.#blocked.delete(`${process} ${key}`);
  }

  isBlocked(process: string, key: string): boolean {
    return this.#blocked.size > 0 && this.#blocked.has(`${process} ${key}`);
  }

  /** Keeps matching messages from arriving. A message belongs to the oldest hold that matches it. */
  hold(pattern: Pattern): Hold {
    const hold = new Hold(pattern);
    this.#holds.push(hold);
    return hold;
  }

  /** Called when a message's delay has passed. */
  deliver(message: Message, arrive: () => void): void {
    if (!this.#holds.some((hold) => hold.take(message, arrive))) arrive();
  }

  heal(): void {
    this.#holds = [];
    this.#blocked.clear();
    this.#cut.clear();
    this.#regionCuts.clear();
  }

  /**
   * Returns a message's delay in ms, or undefined if it is lost.
   *
   * Each lane has its own random stream, so constant hint and identity traffic barely affects the rest. Messages on the
   * `moves` lane are never randomly lost or slow, because a move needs hundreds in sequence.
   */
  delay(from: string, to: string, lane: Lane = 'data'): number | undefined {
    const random = this.#chances[lane];
    const { loss, tail, nearMs, farMs } = this.weather;
    // Draw before checking for a cut, so that a partition does not shift the random stream.
    const lost = random.next() < loss && lane !== 'moves';
    const far = random.next() < tail && lane !== 'moves';
    const delayMs = 0.5 + random.next() * (far ? farMs : nearMs);
    if (lost || this.#cut.has(`${from}>${to}`)) return undefined;
    const [here, there] = [this.#regions.get(from), this.#regions.get(to)];
    if (here === undefined || there === undefined || here === there) return delayMs;
    return this.#regionCuts.get(`${here}>${there}`) ? undefined : delayMs + this.#crossingMs;
  }

  duplicates(lane: Lane = 'data'): boolean {
    const random = this.#chances[lane];
    return random.next() < this.weather.duplicate;
  }
}
