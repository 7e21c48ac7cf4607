import { rangeQuery, type RangePage, type Selection, type Version } from './documents.ts';
import { compareKeys, withoutMixedBounds } from '../sync/key-order.ts';
import { ListWatcher } from './list-watcher.ts';
import { pageVariables, type Paging } from './paging.ts';
import { documentFor } from './receipt.ts';
import type { WatcherHost } from './watcher.ts';

export interface RangeArgs extends Selection, Paging {}

/** Keeps the loaded part of a key range up to date. An entry's position is its key. */
export class RangeWatcher extends ListWatcher<string> {
  constructor(host: WatcherHost, args: RangeArgs) {
    const { keyspace, prefix, from, to } = args;
    const bounds = Object.entries({ prefix, from, to }).filter(([, value]) => value !== undefined);
    super(host, withoutMixedBounds({ keyspace, ...Object.fromEntries(bounds) }), args);
  }

  /** Returns the variables of the query for one page. */
  variablesAfter(cursor: string | undefined, paging = this.paging) {
    return { ...this.selection, ...pageVariables(paging, cursor) };
  }

  seed(page: RangePage): void {
    this.seedPage(page);
  }

  loadMore(): Promise<void> {
    return this.extend(this.paging.pageSize);
  }

  protected async fetchPage(cursor: string | undefined, paging: Paging): Promise<RangePage> {
    const query = documentFor(rangeQuery, paging);
    return (await this.host.transport.request(query, this.variablesAfter(cursor, paging))).range;
  }

  protected positionOf(key: string, versions: readonly Version[]): string | undefined {
    return versions.length > 0 ? key : undefined;
  }

  protected compare(a: string, b: string): number {
    return compareKeys(a, b);
  }
}
