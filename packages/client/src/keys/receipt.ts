/** Adds the staleness bound and the receipt to a read. Other reads keep documents that older gateways accept. */
import { gql, type TypedDocumentNode } from '@apollo/client';
import { createExtender } from './extended-document.ts';

export interface StalenessOptions {
  /**
   * Lets a gateway respond from memory, with a result that may lack the writes of this many milliseconds. A hook
   * applies it only to its first read, and catches up when its subscription starts.
   *
   * @default Hooks accept no stale result. `find` uses the keyspace's `defaultMaxStalenessMs`.
   */
  readonly maxStalenessMs?: number | undefined;
  /**
   * Whether to return `receipt`. Like `maxStalenessMs`, it needs a gateway that supports regions.
   *
   * @default True if `maxStalenessMs` is set.
   */
  readonly withReceipt?: boolean | undefined;
}

/** Returns the options with their defaults, omitting those that are off. */
export function stalenessOf(options: StalenessOptions): StalenessOptions {
  // JavaScript callers also pass null for a missing option.
  const maxStalenessMs = options.maxStalenessMs ?? undefined;
  const withReceipt = options.withReceipt ?? maxStalenessMs !== undefined;
  return {
    ...(maxStalenessMs !== undefined && { maxStalenessMs }),
    ...(withReceipt && { withReceipt }),
  };
}

const addReceipt = createExtender(gql`
  query ($maxStalenessMs: Int) {
    read(maxStalenessMs: $maxStalenessMs) {
      receipt {
        level
        region
        answered
        stalenessMs
      }
    }
  }
`);

/** Returns the document of a `get`, `range` or `find` for these options. */
export function documentFor<Data, Variables>(
  document: TypedDocumentNode<Data, Variables>,
  { maxStalenessMs, withReceipt }: StalenessOptions,
): TypedDocumentNode<Data, Variables> {
  return maxStalenessMs === undefined && !withReceipt ? document : addReceipt(document);
}

/** Returns the variable that `documentFor` adds. */
export function boundVariable(maxStalenessMs: number | undefined): { maxStalenessMs?: number } {
  return maxStalenessMs === undefined ? {} : { maxStalenessMs };
}

/** Returns the options for the reads after a hook's first. A bound of 0 stays, because it asks for a quorum. */
export function laterReads<Options extends StalenessOptions>(options: Options): Options {
  return options.maxStalenessMs ? { ...options, maxStalenessMs: undefined } : options;
}
