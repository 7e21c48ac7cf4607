import type { Bank } from '../datasets/banks.ts';
import type { Operation } from './operations.ts';

/** Options for starting a contender. */
export interface StartOptions {
  /** Private directory on the same disk for all contenders. Removed at the end. */
  readonly directory: string;
  /** Number of keys to preload. */
  readonly keys: number;
  /** The operations that will be measured, if known. */
  readonly operations?: readonly Operation[];
  /** Directory for a `--cpu-prof` profile of the server. */
  readonly profile?: string | undefined;
}

/** An HTTP request with placeholders for keys and values. */
export interface Template {
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Each `{{key}}` and `{{value}}` is replaced on every request. In a header, `{{secret}}` becomes the credential of
   * the key's tenant or user. `{{unique}}` becomes a number that no other request has, and `{{end}}` the first key
   * after the `span`. The keys of one request are distinct.
   */
  readonly body: string;
  /** The number of keys to draw from. Default: the workload's. */
  readonly keys?: number;
  /** The number of consecutive keys that the request reads. They all exist. Default: 1. */
  readonly span?: number;
  /** Credentials that replace the contender's for this request. */
  readonly secrets?: readonly string[];
  /**
   * Lua patterns that validate the response. `pair` captures a key and its value, which must start with the key, and
   * must match at least `pairs` times. All `marks` must match.
   */
  readonly answer: {
    readonly pair?: string;
    readonly pairs?: number;
    readonly marks?: readonly string[];
  };
}

/** A running contender, configured as its documentation recommends. */
export interface Running {
  /** `http://127.0.0.1:port` */
  readonly origin: string;
  readonly operations: Partial<Readonly<Record<Operation, Template>>>;
  /** Encoding of keys and values in the body. Default: none. */
  readonly encoding?: 'base64';
  /** Number of tenants that the keys are spread over. Default: 1. See `secretAt`. */
  readonly tenants?: number;
  /** One credential per user, used instead of the tenants'. Key n belongs to user n modulo their number. */
  readonly secrets?: readonly string[];
  /** Processes to measure, including their children. */
  readonly pids: () => readonly number[];
  /** Only Quorate has these two. See `Server.output`. */
  readonly output?: () => string;
  readonly databaseUrls?: readonly string[];
  /** Sends transactions, if the contender has them. */
  readonly bank?: Bank | undefined;
  /** Starts a second server on the same databases, whose read cache has this size. It also stops with the first. */
  readonly withCacheOf?: (bytes: number) => Promise<Running>;
  /** Returns the read cache's counters, if the contender has one. */
  readonly readCache?: () => Promise<CacheCounters>;
  stop(): Promise<void>;
}

export interface CacheCounters {
  readonly lookups: number;
  readonly hits: number;
  readonly bytes: number;
}

export interface Contender {
  readonly name: string;
  /** Description printed above the table. */
  readonly description: string;
  /** Limits the contender to the `quick` workloads. */
  readonly onlyQuick?: true;
  start(workplace: StartOptions): Promise<Running>;
}

/** The contender is not installed. The benchmark prints the reason and skips it. */
export class NotInstalledError extends Error {}
