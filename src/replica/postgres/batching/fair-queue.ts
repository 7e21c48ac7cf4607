/** One that waits, as the queue sees it. */
export interface Waiting {
  /** Those of one kind can go together. */
  readonly kind: unknown;
  /** Two of one key and kind never overtake each other; see `FairQueueOptions` for what goes together. */
  readonly key: string;
  /** Whose turn it takes. */
  readonly flow: string;
  /** How much of a turn it takes: 1 for something small. */
  readonly size: number;
  /** How much of a batch it is: 1 for one key, `Infinity` for one that goes by itself. */
  readonly rows: number;
  /** Its caller has given up: it leaves the queue when its turn comes. */
  readonly settled: boolean;
}

export interface FairQueueOptions<W> {
  /** Whether several of one key may go together; otherwise one goes, and the others wait. */
  readonly mayRepeatKeys?: (one: W) => boolean;
  /** Whether it cannot go now, whatever else does. */
  readonly mustWait?: (one: W) => boolean;
  /** The one of two of a key that goes for both; undefined when the second must wait. */
  readonly oneOf?: (first: W, second: W) => W | undefined;
  /** What a flow may take in one turn, beside others: at least 1. */
  readonly weightOf: (flow: string) => number;
  /** How many may wait. */
  readonly max: number;
}

interface Flow<W> {
  readonly name: string;
  waiting: W[];
  /** What it may still take. */
  credit: number;
}

interface Batch<W> {
  readonly kind: unknown;
  readonly most: number;
  /** How much of `most` is taken. */
  rows: number;
  /** By key, or by themselves where keys may repeat. */
  readonly calls: Map<string | W, W>;
  /** Keys of which one waits: a later one must not overtake it. */
  readonly kept: Set<string>;
  readonly leaves: (one: W) => boolean;
}

/** Looked at in one flow and cut, for each that fits into a batch: a hot key must not cost all. */
const looksPerCall = 4;
/** From so many flows on, those of which none waits are forgotten now and then. */
const namedMin = 1_024;
/** One flow may fill all but an eighth, so that the others always find some left. */
const partMax = 7;

/**
 * What waits for one replica, taken in turns: in each flow (a tenant) the oldest first, and of the
 * flows each as much as its weight says. So a tenant that floods waits behind itself, and for the
 * others a batch leaves as if it asked for no more than they do.
 *
 * Law: of two flows that wait all the time each gets by its weight, to within one turn and one call.
 * Law: what one flow may hold is `partMax` times what is left, so there is always some.
 *
 * Source: deficit round robin, Shreedhar and Varghese, SIGCOMM 1995; for the bound, the dynamic
 * thresholds of Choudhury and Hahne, 1998.
 */
export class FairQueue<W extends Waiting> {
  readonly #options: FairQueueOptions<W>;
  /** Those of which some wait; whose turn it is stands first. */
  #turns: Flow<W>[] = [];
  /** Also those that have waited lately: a table whose entries come and go with batches costs garbage (`Slots`). */
  readonly #flows = new Map<string, Flow<W>>();
  #forgetsAt = namedMin;
  /** Whose turn the last batch broke off. */
  #brokenOff: Flow<W> | undefined;
  #size = 0;

  constructor(options: FairQueueOptions<W>) {
    this.#options = options;
  }

  get size(): number {
    return this.#size;
  }

  /** How many can go now, of whatever kind; counted up to `most`. */
  ready(most: number): number {
    let found = 0;
    for (const { waiting } of this.#turns)
      for (const one of waiting) {
        if (!this.#options.mustWait?.(one)) found += 1;
        if (found >= most) return found;
      }
    return found;
  }

  /** Whether one more of this flow would be too many. */
  isFull(flow: string): boolean {
    const room = this.#options.max - this.#size;
    return room <= 0 || (this.#flows.get(flow)?.waiting.length ?? 0) >= partMax * room;
  }

  push(one: W): void {
    const flow = this.#flows.get(one.flow) ?? this.#named(one.flow);
    if (flow.waiting.length === 0) this.#turns.push(flow);
    flow.waiting.push(one);
    this.#size += 1;
  }

  /** Of which kind the next batch is; undefined when none can go now. */
  nextKind(leaves: (one: W) => boolean = isSettled): W['kind'] | undefined {
    for (const { waiting } of this.#turns) {
      const oldest = waiting.find((one) => !leaves(one) && !this.#options.mustWait?.(one));
      if (oldest) return oldest.kind;
    }
    return undefined;
  }

  /**
   * The next batch: of this kind, which is that of the oldest one that can go, of whose turn it is; as many
   * until `most` is reached. Whatever `leaves` is true of is gone when it is come upon.
   */
  cut(
    most: number,
    leaves: (one: W) => boolean = isSettled,
    kind = this.nextKind(leaves),
  ): readonly W[] {
    const batch: Batch<W> = { kind, most, rows: 0, calls: new Map(), kept: new Set(), leaves };
    // Flows in a row that had nothing to give: after a whole round the batch is what it is.
    let passed = 0;
    for (let [flow] = this.#turns; flow; [flow] = this.#turns) {
      const hadSome = this.#takeTurn(flow, batch);
      const isOver = batch.rows >= most;
      if (isOver && flow.waiting.length > 0) break;
      this.#turns.shift();
      if (isOver) break;
      if (flow.waiting.length > 0) this.#turns.push(flow);
      passed = hadSome ? 0 : passed + 1;
      if (passed >= this.#turns.length) break;
    }
    return [...batch.calls.values()];
  }

  /** Drops the calls whose callers have given up. */
  sweep(): void {
    for (const flow of this.#turns)
      if (flow.waiting.some(isSettled))
        flow.waiting = flow.waiting.filter((one) => !isSettled(one));
    this.#turns = this.#turns.filter(({ waiting }) => waiting.length > 0);
    this.#size = this.#turns.reduce((sum, { waiting }) => sum + waiting.length, 0);
  }

  /** All leave. */
  drain(): readonly W[] {
    const all = [...this];
    this.#flows.clear();
    this.#turns = [];
    this.#size = 0;
    return all;
  }

  *[Symbol.iterator](): Generator<W> {
    for (const { waiting } of this.#turns) yield* waiting;
  }

  #named(name: string): Flow<W> {
    if (this.#flows.size >= this.#forgetsAt) {
      for (const { name: other, waiting } of this.#flows.values())
        if (waiting.length === 0) this.#flows.delete(other);
      this.#forgetsAt = Math.max(namedMin, 2 * this.#flows.size);
    }
    const flow = { name, waiting: [], credit: 0 };
    this.#flows.set(name, flow);
    return flow;
  }

  /** Puts into the batch what the flow has and may. Whether it had anything that could go. */
  #takeTurn(flow: Flow<W>, batch: Batch<W>): boolean {
    if (flow !== this.#brokenOff) flow.credit += Math.max(1, this.#options.weightOf(flow.name));
    // With no other flow to take turns with, a turn for each call would only cost time.
    const isAlone = this.#turns.length === 1;
    this.#brokenOff = undefined;
    const stay: W[] = [];
    let hadSome = false;
    let [looked, passedOver] = [0, 0];
    for (const one of flow.waiting) {
      if (batch.rows >= batch.most || passedOver === looksPerCall * batch.most) break;
      looked += 1;
      if (batch.leaves(one)) continue;
      const place = this.#placeIn(batch, one);
      if (place === 'stays' || place === 'must wait') {
        stay.push(one);
        // Behind any number that must wait one may stand that was found to be able to go.
        if (place === 'stays') passedOver += 1;
        continue;
      }
      hadSome = true;
      if (place === 'is gone for') continue;
      const price = isAlone ? flow.credit : one.size;
      if (flow.credit < price) {
        looked -= 1;
        break;
      }
      flow.credit -= price;
      batch.calls.set(place.at, one);
      batch.rows += one.rows;
    }
    this.#size -= looked - stay.length;
    flow.waiting.splice(0, looked, ...stay);
    this.#endTurn(flow, batch, hadSome);
    return hadSome;
  }

  #endTurn(flow: Flow<W>, batch: Batch<W>, hadSome: boolean): void {
    const someWait = flow.waiting.length > 0;
    if (someWait && batch.rows >= batch.most) this.#brokenOff = flow;
    // A flow saves up nothing while none of its calls could go.
    if (!someWait || !hadSome) flow.credit = 0;
  }

  /** Where in the batch it would stand; or another one goes for it; or it cannot go with this batch. */
  #placeIn(
    batch: Batch<W>,
    one: W,
  ): { readonly at: string | W } | 'is gone for' | 'stays' | 'must wait' {
    const { mayRepeatKeys, mustWait, oneOf } = this.#options;
    if (mustWait?.(one)) return 'must wait';
    const goesAlone = one.rows === Infinity && batch.rows > 0;
    if (one.kind !== batch.kind || goesAlone) return 'stays';
    if (mayRepeatKeys?.(one)) return { at: one };
    const first = batch.calls.get(one.key);
    const sent = first && oneOf?.(first, one);
    if (sent) {
      batch.calls.set(one.key, sent);
      return 'is gone for';
    }
    if (!first && !batch.kept.has(one.key)) return { at: one.key };
    batch.kept.add(one.key);
    return 'stays';
  }
}

function isSettled({ settled }: Waiting): boolean {
  return settled;
}
