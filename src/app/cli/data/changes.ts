import { stringifyResult, type RawJson } from '../../../base/json/raw.ts';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import {
  extractData,
  withoutNewFields,
  post,
  RejectedError,
  toConnectionError,
  type GatewayAddress,
} from '../client/graphql-client.ts';
import type { Bounds } from './bounds.ts';
import { parseWithRawValues, entryFields, type EntryData } from './data-client.ts';
import { parseEvents } from './event-stream.ts';

/** Declares `keys` and the index arguments only if they are used, because older gateways lack them. */
function changesQuery({ keys, index, keyPrefix }: WatchTarget): string {
  const isLiveQuery = index !== undefined;
  const args = Object.entries({
    ...{ keyspace: 'String!', key: 'String', prefix: 'String', from: 'String', to: 'String' },
    ...{ after: 'Cursor', snapshot: 'Boolean', consistency: 'ConsistencyLevel' },
    ...(keys && { keys: '[String!]' }),
    ...(isLiveQuery && { index: 'String', equal: '[JSON]', fromValue: 'JSON', toValue: 'JSON' }),
    ...(keyPrefix && { keyPrefix: 'String' }),
  });
  return `subscription (${args.map(([name, type]) => `$${name}: ${type}`).join(', ')}) {
  changes(${args.map(([name]) => `${name}: $${name}`).join(', ')}) {
    __typename
    ... on EntryChanged { cursor confirmedBy entry { ${entryFields} } }
    ${isLiveQuery ? '... on EntryLeft { cursor key }' : ''}
    ... on FeedBookmark { cursor }
    ... on FeedGap { cursor reason }
  }
}`;
}

export type Change =
  | {
      readonly __typename: 'EntryChanged';
      readonly cursor: string;
      readonly confirmedBy: number;
      readonly entry: EntryData;
    }
  | { readonly __typename: 'EntryLeft'; readonly cursor: string; readonly key: string }
  | { readonly __typename: 'FeedBookmark'; readonly cursor: string }
  | { readonly __typename: 'FeedGap'; readonly cursor: string; readonly reason: string };

export interface WatchTarget extends Bounds {
  readonly keyspace: string;
  readonly key?: string | undefined;
  readonly keys?: readonly string[];
  readonly index?: string;
  readonly equal?: readonly RawJson[];
  readonly keyPrefix?: string | undefined;
  readonly fromValue?: RawJson | undefined;
  readonly toValue?: RawJson | undefined;
  readonly consistency?: string | undefined;
  readonly after?: string | undefined;
  readonly snapshot?: boolean | undefined;
}

export interface WatchOptions {
  readonly address: GatewayAddress;
  readonly clock: Clock;
  readonly onDisconnect: (reason: string) => void;
}

const reconnectBackoff = { initialMs: 250, maxMs: 5_000 };
/** Gateways send a keepalive every 12 seconds, so a longer silence means a dead connection. */
const idleTimeoutMs = 40_000;

/**
 * Yields changes until the caller stops iterating. After a lost connection, it reconnects with backoff and resumes
 * after the last event. Throws `RejectedError` for a non-retryable error.
 */
export async function* watchChanges(
  target: WatchTarget,
  options: WatchOptions,
): AsyncGenerator<Change, void, void> {
  let position = target;
  let query = changesQuery(target);
  let retries = 0;
  for (;;) {
    try {
      for await (const change of streamChanges({ query, variables: position }, options)) {
        retries = 0;
        // A cursor does not record snapshot progress, so the next connection resends the snapshot.
        position = { ...position, after: change.cursor };
        yield change;
      }
      options.onDisconnect('The gateway closed the stream');
    } catch (error) {
      const fallbackQuery = withoutNewFields(query, error);
      query = fallbackQuery ?? query;
      if (fallbackQuery !== undefined) continue;
      if (error instanceof RejectedError && !error.isRetryable) throw error;
      options.onDisconnect((error as Error).message);
    }
    await options.clock.sleep(backoffMs(reconnectBackoff, retries++));
  }
}

async function* streamChanges(
  request: { readonly query: string; readonly variables: WatchTarget },
  { address, clock }: WatchOptions,
): AsyncGenerator<Change, void, void> {
  const controller = new AbortController();
  const abortIdle = (): void => controller.abort(new Error('timed out waiting for data'));
  let cancel = clock.after(address.timeoutMs, abortIdle);
  const withIdleTimeout = async function* (chunks: AsyncIterable<Uint8Array> | null) {
    for await (const chunk of chunks ?? []) {
      cancel();
      cancel = clock.after(idleTimeoutMs, abortIdle);
      yield chunk;
    }
  };
  try {
    const body = stringifyResult(request);
    const accept = 'text/event-stream, application/graphql-response+json;q=0.1';
    const response = await post(address, body, { accept, signal: controller.signal });
    if (!response.headers.get('content-type')?.startsWith('text/event-stream')) {
      extractData(JSON.parse(await response.text()));
      throw new Error('the response is not an event stream');
    }
    for await (const { name, data } of parseEvents(withIdleTimeout(response.body)))
      if (name === 'next')
        yield (extractData(parseWithRawValues(data)) as { changes: Change }).changes;
  } catch (error) {
    throw error instanceof RejectedError ? error : toConnectionError(address.url, error);
  } finally {
    cancel();
    controller.abort();
  }
}
