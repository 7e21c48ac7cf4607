import type { ApolloClient, ErrorLike } from '@apollo/client';
import { useApolloClient, useQuery } from '@apollo/client/react';
import { useCallback, useMemo, useState } from 'react';
import { rangeQuery, type Level, type RangePage, type Version } from './documents.ts';
import { listed, withNews, type News } from './listed.ts';
import { useFeed, type Followed } from './use-feed.ts';
import { useOutcome, type Done } from './use-outcome.ts';
import { usePages } from './use-pages.ts';

export interface RangeOptions {
  /** Only keys that begin with it. Default: all keys. */
  readonly prefix?: string;
  /** Entries a page, 1 to 800: more cost more than a gateway allows (`limits.cost`). Default: 100. */
  readonly first?: number;
  /** Of reads. Default: the header's, then the keyspace's. */
  readonly consistency?: Level;
}

export interface RangeEntry<Value> {
  readonly key: string;
  /** Undefined where versions are in conflict without a rule. */
  readonly value: Value | undefined;
  readonly siblings: readonly Version<Value>[];
  readonly inConflict: boolean;
}

export interface LiveRange<Value> {
  /** Those of the pages read so far, in the order of their keys. */
  readonly entries: readonly RangeEntry<Value>[];
  readonly hasMore: boolean;
  /** Reads the next page. */
  readonly loadMore: () => Done;
  readonly loading: boolean;
  readonly error: ErrorLike | undefined;
}

/** The keys of a keyspace or of a prefix, page by page; what is read is live. */
export function useRange<Value = unknown>(
  keyspace: string,
  { prefix, first = 100, consistency }: RangeOptions = {},
): LiveRange<Value> {
  const client = useApolloClient();
  const variables = {
    ...{ keyspace, first },
    ...(prefix !== undefined && { prefix }),
    ...(consistency && { consistency }),
  };
  const { name, read, error, refetch, add } = useRangeQuery(client, variables);
  const { news, lost } = useNews(
    client,
    { keyspace, ...(prefix !== undefined && { prefix }) },
    () => refetch(),
  );
  const [failure, settle] = useOutcome(keyspace, prefix);
  const { pages, loadMore } = usePages(name, read, { add, settle });
  const entries = useMemo(
    () =>
      (pages ? listed(pages, news) : []).map(({ key, current }) => ({
        key,
        value: (current.value ?? undefined) as Value | undefined,
        siblings: current.siblings as readonly Version<Value>[],
        inConflict: current.inConflict,
      })),
    [pages, news],
  );
  return {
    entries,
    hasMore: pages?.pageInfo.hasNextPage ?? false,
    loadMore,
    loading: !pages && !error,
    error: failure ?? error ?? lost,
  };
}

type RangeVariables = RangeOptions & { readonly keyspace: string };

/** The pages of a range as the cache holds them, and the way to add one. */
function useRangeQuery(client: ApolloClient, variables: RangeVariables) {
  const { data, error, networkStatus, refetch, fetchMore } = useQuery(rangeQuery, {
    variables,
    fetchPolicy: 'cache-and-network',
    nextFetchPolicy: 'cache-first',
  });
  const name = JSON.stringify(variables);
  const [added, setAdded] = useState(0);
  // After a page that came during a refetch, `data` does not follow the cache when that page is added again.
  const read = useMemo(
    () =>
      data && (client.readQuery({ query: rangeQuery, variables, optimistic: true }) ?? data).range,
    [client, name, data, networkStatus, added],
  );
  const add = useCallback(
    async (after: string): Promise<RangePage | undefined> => {
      let stands: RangePage | undefined;
      await fetchMore({
        variables: { after },
        updateQuery({ range: known }, { fetchMoreResult: { range } }) {
          const follows = known.pageInfo.endCursor === after;
          stands = follows ? { ...range, nodes: [...known.nodes, ...range.nodes] } : known;
          return { range: stands };
        },
      });
      setAdded((last) => last + 1);
      return stands;
    },
    [fetchMore],
  );
  return { name, read, error, refetch, add };
}

const noNews: News = new Map();

/** What the feed of a range has told since it is live; then `readAgain` is called. */
function useNews(
  client: ApolloClient,
  followed: Followed,
  readAgain: () => Promise<unknown>,
): { news: News; lost: ErrorLike | undefined } {
  const range = JSON.stringify(followed);
  const [heard, setHeard] = useState({ range, news: noNews });
  const lost = useFeed(client, followed, {
    live() {
      setHeard({ range, news: noNews });
      // Its failure is the query's `error`.
      readAgain().catch(() => undefined);
    },
    hear(event) {
      // After a gap all is read again, by `resumeLink`.
      if (event.__typename === 'FeedGap') setHeard({ range, news: noNews });
      if (event.__typename === 'EntryChanged')
        setHeard((known) => ({ range, news: withNews(known.news, event.entry) }));
    },
  });
  // What was heard of another range says nothing of this one.
  return { news: heard.range === range ? heard.news : noNews, lost };
}
