/** The result of a read: one value, none, or conflicting values. */
export type Shown = number | null | readonly number[];

/**
 * One line of a history, in a format that external checkers can read (see docs/internals/testing.md).
 *
 * `start` and `end` are unique nanosecond readings of one monotonic clock. An `unknown` operation has no end and may
 * take effect at any later time, or never. Fields after `status` are for our checkers of levels weaker than
 * LINEARIZABLE.
 */
export interface Operation {
  /** Client number. It changes after every unknown outcome. */
  readonly process: number;
  readonly op: 'read' | 'write' | 'cas' | 'delete';
  readonly key: string;
  value?: Shown;
  readonly expected?: number | null;
  applied?: boolean;
  readonly start: number;
  end?: number;
  status: 'ok' | 'fail' | 'unknown';
  readonly level?: string;
  /** The gateway of the latest attempt, and its region. */
  gateway?: string;
  region?: string | undefined;
  /** The number of attempts after the first. */
  retries?: number;
  /** Set if the attempts went to more than one region. */
  changedRegion?: true;
  /** The request that a read used, if it was not `get`. */
  via?: 'getMany' | 'range' | 'find';
  /** Set by the soak test if the receipt says that the result came from the cache. */
  isValidated?: true;
  /** Error code. */
  code?: string;
  /** Values in this write's context, which it replaces. */
  readonly replaced?: readonly number[];
  readonly session?: string;
  /** The operation that returned the session token this one carried. */
  readonly after?: Operation | undefined;
  /** Other values in a write's response. */
  shown?: readonly number[];
  /** The `maxStalenessMs` of a read, and the staleness that its receipt reported. */
  staleness?: { readonly maxMs: number; readonly toldMs: number | undefined };
  readonly timeoutMs?: number;
  /** The write id from the error, if the outcome was unknown. */
  writeId?: string;
  /** Every `resolveWrite` result for this write. */
  resolutions?: Resolved[];
  /** Duration of the slowest attempt. Undefined while the client waits. */
  tookMs?: number;
}

/** One `resolveWrite` result, with the times of its request and response. */
export interface Resolved {
  readonly answer: 'APPLIED' | 'SUPERSEDED' | 'NEVER';
  readonly start: number;
  readonly end: number;
}

/** All client operations, in start order. */
export class History {
  readonly operations: Operation[] = [];
  readonly #nowMs: () => number;
  #lastNs = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  begin(args: Omit<Operation, 'start' | 'status'>): Operation {
    const operation: Operation = { ...args, start: this.tick(), status: 'unknown' };
    this.operations.push(operation);
    return operation;
  }

  /** Returns the current time in nanoseconds. Strictly increasing. */
  tick(): number {
    this.#lastNs = Math.max(this.#lastNs + 1, Math.floor(this.#nowMs() * 1e6));
    return this.#lastNs;
  }
}

/** Formats a history as JSON Lines, with the standard fields first. */
export function printHistory(operations: readonly Operation[]): string {
  return operations.map((operation) => JSON.stringify(printed(operation))).join('\n');
}

function printed({ after: _, ...operation }: Operation): object {
  const { process, op, key, value, expected, applied, start, end, status, ...ours } = operation;
  return { process, op, key, value, expected, applied, start, end, status, ...ours };
}

/**
 * Returns the written values that a stored version contains. It is either a number, or a document in which the member
 * `v12` counts how often the write of 12 was applied.
 */
export function valuesIn(text: string | null): readonly number[] {
  if (text === null) return [];
  if (!text.startsWith('{')) return [Number(text)];
  return [...text.matchAll(/"v(\d+)":(\d+)/g)].flatMap(([, value, count]) =>
    Array<number>(Number(count)).fill(Number(value)),
  );
}

export function valuesOf(shown: Shown | undefined): readonly number[] {
  if (shown === undefined || shown === null) return [];
  return typeof shown === 'number' ? [shown] : shown;
}
