import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import type { Document, Query, Row } from '../../checkers/indexes/filter.ts';
import type { Change } from '../../checkers/indexes/history.ts';
import { expectedCodes } from '../../client.ts';

/** Error codes that injected faults can cause. */
export const faultCodes: readonly string[] = [
  ...expectedCodes,
  'INDEX_BUILDING',
  'CONNECTION_LOST',
];

export interface Request {
  readonly keyspace: string;
  readonly level: LevelName;
  readonly session?: string | undefined;
}

export interface WriteRequest extends Request {
  readonly key: string;
  readonly change: Change;
  readonly context?: string | undefined;
  readonly overwrite?: boolean | undefined;
  readonly ttlSeconds?: number | undefined;
  readonly idempotencyKey?: string | undefined;
}

export interface FindRequest extends Request {
  /** A query of `byRange` or `byKeys` is sent as a `range` or a `getMany`. */
  readonly query: Query;
  /** All keys of the keyspace, in order. */
  readonly keys: readonly string[];
  readonly page: { first: number; after?: string } | { last: number; before?: string };
}

export interface FindResponse {
  /** In ascending order. */
  readonly rows: readonly Row[];
  /** The cursor for the next page in the direction of travel, or undefined after the last page. */
  readonly next: string | undefined;
  readonly isValidated: boolean;
  readonly session: string;
}

export interface GetResponse {
  readonly values: readonly Document[];
  readonly context: string;
  readonly session: string;
}

export class Failure {
  readonly code: string;
  /** True if the request certainly had no effect. */
  readonly isCertain: boolean;
  readonly message: string;

  constructor(code: string, isCertain: boolean, message: string) {
    this.code = code;
    this.isCertain = isCertain;
    this.message = message;
  }
}

/** Connects the index workload to a cluster: simulated or, in the soak test, real. Each request may use any gateway. */
export interface Driver {
  get(request: Request & { key: string }): Promise<GetResponse | Failure>;
  write(request: WriteRequest): Promise<{ session: string } | Failure>;
  find(request: FindRequest): Promise<FindResponse | Failure>;
  /** See `History.tick`. */
  tick(): number;
  sleep(delayMs: number): Promise<void>;
  /** Counts an operation. Returns false once the run is over. */
  admit(): boolean;
  newId(): number;
  /** Reports a failure that no fault explains. */
  report(problem: string): void;
}

/** Repeats a request to create or drop something until it succeeds, or is refused because an earlier attempt did. */
export async function administer(
  clock: Pick<Driver, 'sleep'>,
  send: (attempt: number) => Promise<unknown>,
): Promise<void> {
  for (let attempt = 0; ; attempt += 1) {
    const result = await send(attempt);
    if (!(result instanceof Failure)) return;
    if (attempt > 0 && result.message.includes('already')) return;
    if (!faultCodes.includes(result.code) || attempt === 100) throw new Error(result.message);
    await clock.sleep(200);
  }
}
