import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { parse } from 'graphql';
import { apiOf, urlOf } from '../endpoints.ts';
import { hasCode, isUnauthenticated } from '../errors.ts';
import type { User } from '../identity/identity.ts';
import { isTransientWriteError } from '../links/retry-policy.ts';
import type { TokenStorage } from '../links/session-tokens.ts';
import type { Transport } from '../sync/transport.ts';
import { ModelCatalog, membersOf, type CatalogData } from './schema/catalog.ts';

export interface CatalogDeps {
  readonly transport: Transport;
  readonly user: User;
  readonly url: string;
  readonly storage: TokenStorage | undefined;
  readonly onChange: (catalog: ModelCatalog) => void;
}

const mainQuery = parse('query QuorateModels { models { version models } }');
const appQuery = parse('query QuorateModels { models: _models { version models } }');

export const noModels = new ModelCatalog({ version: 0, models: [] });

/** Learns the models of one user's tenant, and keeps a copy for pages that start offline. */
export class CatalogSource {
  readonly #deps: CatalogDeps;
  #catalog: ModelCatalog | undefined;
  #isRestored = false;
  #isFetched = false;
  /** The highest version that a response has named. */
  #servedVersion = 0;
  /** The highest version for which a gateway has been asked. */
  #requestedVersion = 0;
  #refreshing: Promise<void> | undefined;

  constructor(deps: CatalogDeps) {
    this.#deps = deps;
  }

  /** Undefined until a gateway or the storage has supplied it. */
  get current(): ModelCatalog | undefined {
    return this.#catalog;
  }

  /** Whether a gateway has supplied the catalog or named its version. A stored copy may lack the models of a later push. */
  get isConfirmed(): boolean {
    return this.#isFetched || this.#catalog?.version === this.#servedVersion;
  }

  noteServed(version: number): void {
    this.#servedVersion = Math.max(this.#servedVersion, version);
  }

  /** Loads the stored copy, once the user is known. */
  restore(): void {
    if (this.#isRestored || this.#deps.user.name === undefined) return;
    this.#isRestored = true;
    try {
      const { storage, url } = this.#deps;
      const own = storage?.getItem(this.#storageKey);
      // After a move to /app/graphql, the earlier copy serves unless it has prefixed names.
      const text = own ?? storage?.getItem(this.#storageKeyAt(urlOf('main', url)));
      if (text && (own || !text.includes('"yielded":')))
        this.adopt(JSON.parse(text) as CatalogData);
    } catch {
      // An unreadable copy is replaced by the next response that names a version.
    }
  }

  /** Takes a copy from a cache or from storage, unless it is older than the known one. */
  adopt(copy: CatalogData): void {
    const isOutdated = this.#catalog && (this.#isFetched || this.#catalog.version >= copy.version);
    if (!isOutdated) this.#set(new ModelCatalog(copy));
  }

  isBehind(version: number): boolean {
    // A stored copy may predate an upgrade of the gateways, which does not change the version.
    const isOlderCopy = !this.#isFetched && this.#catalog?.models.some((one) => !one.queryNames);
    if (isOlderCopy && version > 0) return true;
    return version > Math.max(this.#catalog?.version ?? 0, this.#requestedVersion);
  }

  /** Asks a gateway. Concurrent calls share one request. */
  refresh(version = 0): Promise<void> {
    return (this.#refreshing ??= this.#fetch(version).finally(
      () => (this.#refreshing = undefined),
    ));
  }

  async #fetch(version: number): Promise<void> {
    let catalog = noModels;
    try {
      const { models } = membersOf(await this.#request());
      if (models) catalog = new ModelCatalog(models as CatalogData);
    } catch (error) {
      const isRefusal = CombinedGraphQLErrors.is(error) && !isUnauthenticated(error);
      // An older gateway lacks the field, and one that requires trusted documents refuses the query.
      if (!isRefusal || isTransientWriteError(error)) throw error;
      this.#requestedVersion = version;
    }
    this.#isFetched = true;
    if (JSON.stringify(catalog) === JSON.stringify(this.#catalog)) return;
    this.#set(catalog);
    try {
      const { storage } = this.#deps;
      if (catalog.models.length > 0) storage?.setItem(this.#storageKey, JSON.stringify(catalog));
      else storage?.removeItem(this.#storageKey);
    } catch {
      // Without a copy, typed mutations are queued but not shown if the next page starts offline.
    }
  }

  /** The field is `_models` at `/app/graphql`, which a proxy may serve under any address. */
  #request(): Promise<unknown> {
    const { transport, url } = this.#deps;
    if (apiOf(url) === 'app') return transport.request(appQuery, {});
    return transport.request(mainQuery, {}).catch((error: unknown) => {
      if (!hasCode(error, 'GRAPHQL_VALIDATION_FAILED')) throw error;
      return transport.request(appQuery, {});
    });
  }

  get #storageKey(): string {
    return this.#storageKeyAt(this.#deps.url);
  }

  #storageKeyAt(url: string): string {
    return `quorate-models ${url} ${this.#deps.user.name ?? ''}`;
  }

  #set(catalog: ModelCatalog): void {
    this.#catalog = catalog;
    this.#deps.onChange(catalog);
  }
}
