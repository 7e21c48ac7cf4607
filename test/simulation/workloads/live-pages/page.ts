import type { ObservableQuery } from '@apollo/client';
import { brief, stalePages, type Comparison } from '../../checkers/live-pages.ts';
import { countPath } from '../../paths.ts';
import type { Browser } from '../../world/browser/browser.ts';
import type { World } from '../../world/world.ts';
import type { Driver } from '../application/driver.ts';
import type { Document } from './documents.ts';

const pageSize = 2;
const rowsIn = (data): number => data?.result?.nodes?.length ?? 0;

export interface PageOptions {
  readonly query: Document & { readonly name: string };
  readonly variables: object;
  readonly onRender?: (data) => void;
}

/** A watched query, as `useQuery` holds it. */
export class Page {
  readonly browser: Browser;
  readonly close: () => void;
  readonly #name: string;
  readonly #options: PageOptions;
  readonly #watched: ObservableQuery;
  #data;
  /** An extended list keeps its loaded range, so it can grow beyond this. */
  #minRows = pageSize;

  constructor(world: World, browser: Browser, options: PageOptions) {
    const { query, onRender } = options;
    const variables = Object.fromEntries(
      Object.entries({ ...options.variables, size: pageSize }).filter(([name]) =>
        query.text.includes(`$${name}`),
      ),
    );
    this.browser = browser;
    this.#options = options;
    this.#name = `page ${query.name}${brief(variables)} of ${browser.user}`;
    this.#watched = browser.client.watchQuery({ query: query.node, variables, errorPolicy: 'all' });
    const subscription = this.#watched.subscribe(({ data, error }) => {
      if (world.trace.isOn) world.note(`${this.#name} renders ${brief(data)} ${error ?? ''}`);
      this.#data = data;
      if (data?.result) onRender?.(data);
    });
    this.close = () => {
      world.note(`${this.#name} closes`);
      subscription.unsubscribe();
    };
  }

  get level(): string | undefined {
    return this.#options.variables.level;
  }

  /** The rows that are shown afterwards must stay loaded, unless pending edits may have added some. */
  fetchMore(hasPendingEdits: () => boolean): void {
    const info = this.#data?.result?.pageInfo;
    if (!info?.hasNextPage && !info?.hasPreviousPage) return;
    const variables = info.hasNextPage ? { after: info.endCursor } : { before: info.startCursor };
    countPath('fetchMore');
    const keepRows = (): void => {
      if (!hasPendingEdits())
        this.#minRows = Math.max(this.#minRows, rowsIn(this.#watched.getCurrentResult().data));
    };
    this.#watched.fetchMore({ variables }).then(keepRows, () => undefined);
  }

  /** Sends the query straight to a gateway, as the same user. */
  async compare(driver: Driver): Promise<Comparison> {
    const { query, variables } = this.#options;
    const { data, errors } = await driver.send({
      ...{ user: this.browser.user, gateway: 0, document: query.text },
      variables: {
        ...variables,
        level: 'QUORUM',
        size: Math.max(this.#minRows, rowsIn(this.#data)),
      },
    });
    return { page: this.#name, shown: comparable(this.#data), fresh: comparable(errors ?? data) };
  }
}

/** Two cursors for one position need not be equal. */
function comparable(data: unknown): unknown {
  const withoutCursors = (name: string, value: unknown) =>
    name.endsWith('Cursor') ? undefined : value;
  return JSON.parse(JSON.stringify(data ?? null, withoutCursors));
}

/** Returns the pages that still differ from their fresh queries after `withinMs`, and have no excuse. */
export async function awaitPages(
  driver: Driver,
  pages: readonly Page[],
  withinMs: number,
  isExcused: (page: Page) => boolean = () => false,
): Promise<string[]> {
  const everyMs = 2_000;
  const settle = async (page: Page): Promise<string[]> => {
    for (let waitedMs = 0; ; waitedMs += everyMs) {
      if (isExcused(page)) return [];
      const stale = stalePages([await page.compare(driver)]);
      if (stale.length === 0 || waitedMs >= withinMs) return stale;
      await driver.sleep(everyMs);
    }
  };
  countPath('pages compared', pages.length);
  return (await Promise.all(pages.map(settle))).flat();
}
