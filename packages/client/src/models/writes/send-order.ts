/** Decides which typed mutations may pass one that waits, as for a majority of all regions. */
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import type { RecordEdit } from '../data/edits.ts';
import { editsOf, type PendingMutation } from './pending-mutation.ts';

export interface SendOrderDeps {
  /** Returns the queued mutations, oldest first. */
  readonly writes: () => readonly PendingMutation[];
  /** Returns the record as it is known, or undefined if the edit's model is unknown. */
  readonly recordOf: (edit: RecordEdit) => { readonly value: unknown } | undefined;
}

/** The records that a mutation concerns. Their models are ignored, which can only hold back more. */
interface Footprint {
  /** The IDs of the records that it writes. */
  readonly written: readonly string[];
  /** Every text in its request that could be an ID, including those of `written`. */
  readonly named: ReadonlySet<string>;
  /** The texts in the records that it writes. Its rule may look up any of them. */
  readonly referenced: ReadonlySet<string>;
  /** Set for a custom mutation and one with `where`, whose effects are unknown. */
  readonly isOpaque: boolean;
}

/** Limits the mutations that are retried concurrently, so that they leave connections for the others. */
const maxRetrying = 8;

const waitingCodes: unknown[] = [
  'QUORUM_UNAVAILABLE',
  'READ_TIMEOUT',
  'SESSION_UNSATISFIED',
  'WRITE_UNCERTAIN',
  'CONTENDED',
];

/** Returns whether a gateway makes this write wait, but may serve others. An outage or a quota stops them all. */
export function waitsAlone(error: unknown): boolean {
  if (!CombinedGraphQLErrors.is(error)) return false;
  return error.errors.some(({ extensions: { code, quota, retryable } = {} }) =>
    code === 'LIMIT_EXCEEDED' ? retryable === true && !quota : waitingCodes.includes(code),
  );
}

/**
 * A mutation follows all earlier ones, except for those that are **held** and that it does not depend on. A mutation is
 * held if a gateway has made it wait, or if it depends on one that is held.
 */
export class SendOrder {
  readonly #deps: SendOrderDeps;
  readonly #stalled = new WeakSet<PendingMutation>();
  /** The mutations that have given up passing. They are held, and are sent once they are the oldest. */
  readonly #deferred = new WeakSet<PendingMutation>();
  readonly #footprints = new WeakMap<object, Footprint>();
  #held: ReadonlySet<PendingMutation> | undefined;

  constructor(deps: SendOrderDeps) {
    this.#deps = deps;
  }

  mustFollow(mutation: PendingMutation, earlier: PendingMutation): boolean {
    this.#held ??= this.#findHeld();
    if (!this.#held.has(earlier) || this.#deferred.has(mutation)) return true;
    return this.#dependsOn(mutation, earlier);
  }

  /** Must be called whenever the queue or one of its mutations has changed. */
  invalidate(): void {
    this.#held = undefined;
  }

  isStalled(mutation: PendingMutation): boolean {
    return this.#stalled.has(mutation);
  }

  /** Lets others pass a mutation that has been tried, and has to wait. */
  stall(mutation: PendingMutation): void {
    this.#stalled.add(mutation);
    this.invalidate();
  }

  defer(mutation: PendingMutation): void {
    this.#deferred.add(mutation);
    this.invalidate();
  }

  /** Returns whether so many earlier mutations are being retried that this one should wait for them. */
  isSurplus(mutation: PendingMutation): boolean {
    const writes = this.#deps.writes();
    const earlier = writes.slice(0, Math.max(0, writes.indexOf(mutation)));
    return earlier.filter((other) => this.#stalled.has(other)).length >= maxRetrying;
  }

  #findHeld(): ReadonlySet<PendingMutation> {
    const held: PendingMutation[] = [];
    for (const mutation of this.#deps.writes()) {
      const waits = this.#stalled.has(mutation) || this.#deferred.has(mutation);
      if (waits || held.some((earlier) => this.#dependsOn(mutation, earlier))) held.push(mutation);
    }
    return new Set(held);
  }

  /** The second test keeps a board's deletion behind the edit of its task, which the deletion would forbid. */
  #dependsOn(mutation: PendingMutation, earlier: PendingMutation): boolean {
    const [mine, theirs] = [this.#footprintOf(mutation), this.#footprintOf(earlier)];
    return (
      theirs.written.some((id) => mine.named.has(id)) ||
      mine.written.some((id) => theirs.named.has(id) || theirs.referenced.has(id)) ||
      mine.isOpaque ||
      theirs.isOpaque
    );
  }

  /** A mutation gets new `edits` whenever it changes. */
  #footprintOf(mutation: PendingMutation): Footprint {
    const known = this.#footprints.get(mutation.edits);
    if (known) return known;
    const edits = editsOf(mutation);
    const records = edits.map(this.#deps.recordOf);
    const footprint = {
      written: edits.map(({ id }) => id),
      named: new Set(edits.flatMap(({ id, input }) => [id, ...textsIn(input)])),
      referenced: new Set(records.flatMap((record) => textsIn(record?.value))),
      isOpaque: mutation.hasFilter === true || edits.length === 0 || records.includes(undefined),
    };
    this.#footprints.set(mutation.edits, footprint);
    return footprint;
  }
}

/** An ID may be given as a number. */
export function textsIn(value: unknown): string[] {
  if (typeof value === 'string' || typeof value === 'number') return [String(value)];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(textsIn) : [];
}
