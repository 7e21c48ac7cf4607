import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { parse, type DocumentNode } from 'graphql';
import { apiOf, urlOf } from '../endpoints.ts';
import { hasCode, isUnauthenticated } from '../errors.ts';
import type { User } from '../identity/identity.ts';
import { extensionOf } from '../links/extension.ts';
import { isTransientWriteError } from '../links/retry-policy.ts';
import type { TokenStorage } from '../links/session-tokens.ts';
import type { Transport } from '../sync/transport.ts';
import type { Response } from './data/response-reader.ts';
import { errorsOf, exchange } from './exchange.ts';
import { ModelCatalog, membersOf, type CatalogData } from './schema/catalog.ts';

export interface CatalogDeps {
  readonly transport: Transport;
  readonly user: User;
  readonly url: string;
  readonly storage: TokenStorage | undefined;
  readonly onChange: (catalog: ModelCatalog) => void;
}

/** The members of a reply beside the models. */
interface Details {
  readonly digest?: string | undefined;
  readonly customMutations?: readonly string[] | undefined;
}

/** A gateway that requires trusted documents admits these exact texts. */
const mainQuery = parse('query QuorateModels { models { version models } }');
const appQuery = parse('query QuorateModels { models: _models { version models } }');

export const noModels = new ModelCatalog({ version: 0, models: [] });

/** Learns the models of one user's tenant, and keeps a copy for pages that start offline. */
export class CatalogSource {
  readonly #deps: CatalogDeps;
  #catalog: ModelCatalog | undefined;
  #isRestored = false;
  #isFetched = false;
  #details: Details = {};
  #hasExtension: boolean | undefined;
  /** The highest version for which a gateway has been asked. */
  #requestedVersion = 0;
  /** The schema that a feed has last named. */
  #feedVersion = 0;
  #feedDigest: string | undefined;
  #hasOtherDigest = false;
  #refreshing: Promise<void> | undefined;

  constructor(deps: CatalogDeps) {
    this.#deps = deps;
  }

  /** Undefined until a gateway or the storage has supplied it. */
  get current(): ModelCatalog | undefined {
    return this.#catalog;
  }

  /** Whether any gateway has shown that `extensions.quorate` reaches it. Undefined until one has responded. */
  get hasExtension(): boolean | undefined {
    return this.#hasExtension;
  }

  /** Identifies the catalog to a gateway, which replies with its own if that differs. */
  get known() {
    return { version: this.#catalog?.version ?? 0, digest: this.#details.digest };
  }

  /** Returns whether a gateway has said that a mutation is a custom one, despite its name. */
  isCustom(mutation: string): boolean {
    return this.#details.customMutations?.includes(mutation) === true;
  }

  /** Takes in the response to a request with the extension. */
  noteReply(response: Response): void {
    const reply = extensionOf(response);
    if (reply ?? response.data) this.#hasExtension ||= reply !== undefined;
    const served = reply?.['catalog'] as (CatalogData & Details) | undefined;
    if (!served || served.digest === this.#details.digest) return;
    // The response may be a late one, or the tenant may have been created again.
    if (this.#isFetched && served.version < this.known.version)
      this.refresh().catch(() => undefined);
    else this.#keep(served);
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
  adopt(copy: CatalogData & Details): void {
    const isOutdated = this.#catalog && (this.#isFetched || this.#catalog.version >= copy.version);
    if (!isOutdated) this.#set(copy);
  }

  isBehind(version: number): boolean {
    // A stored copy may predate an upgrade of the gateways, which does not change the version.
    const isOlderCopy = !this.#isFetched && this.#catalog?.models.some((one) => !one.queryNames);
    if (isOlderCopy && version > 0) return true;
    return version > Math.max(this.#catalog?.version ?? 0, this.#requestedVersion);
  }

  /** Whether a feed has named a schema that has not been loaded. */
  get isOutdated(): boolean {
    return this.#hasOtherDigest || this.isBehind(this.#feedVersion);
  }

  /** Returns `isOutdated`. Only a start has a digest, which reveals another database whose schema has the same version. */
  noteFeedSchema(version: number, digest = this.#feedDigest): boolean {
    const known = [this.#details.digest, this.#feedDigest];
    // A restored cache has no digest, and must not need a request.
    if (this.#isFetched || known.some(Boolean)) this.#hasOtherDigest ||= !known.includes(digest);
    this.#feedDigest = digest;
    if (version > 0) this.#feedVersion = version;
    return this.isOutdated;
  }

  /** Asks a gateway. Concurrent calls share one request. */
  refresh(version = 0): Promise<void> {
    return (this.#refreshing ??= this.#fetch(version).finally(
      () => (this.#refreshing = undefined),
    ));
  }

  async #fetch(version: number): Promise<void> {
    let served: CatalogData = noModels;
    try {
      const { models } = membersOf(await this.#request());
      if (models) served = models as CatalogData;
    } catch (error) {
      const isRefusal = CombinedGraphQLErrors.is(error) && !isUnauthenticated(error);
      // An older gateway lacks the field, or refuses the query if it requires trusted documents.
      if (!isRefusal || isTransientWriteError(error)) throw error;
      this.#requestedVersion = version;
      this.#hasExtension ??= false;
      // During an upgrade, other gateways have supplied the models.
      if (hasCode(error, 'FORBIDDEN') && this.#details.digest) return;
    }
    this.#keep(served);
  }

  #keep(served: CatalogData & Details): void {
    this.#isFetched = true;
    this.#hasOtherDigest = false;
    const catalog = this.#set(served);
    try {
      const { storage } = this.#deps;
      if (catalog.models.length > 0)
        storage?.setItem(
          this.#storageKey,
          JSON.stringify(Object.assign({}, catalog, this.#details)),
        );
      else storage?.removeItem(this.#storageKey);
    } catch {
      // Without a copy, typed mutations are queued but not shown if the next page starts offline.
    }
  }

  /** The field is `_models` at `/app/graphql`, which a proxy may serve under any address. */
  #request(): Promise<unknown> {
    const { transport, url } = this.#deps;
    const send = async (query: DocumentNode): Promise<unknown> => {
      const response = await exchange(transport, { query, variables: {}, extension: {} }, {});
      this.noteReply(response);
      if (response.errors?.length) throw errorsOf(response);
      return response.data;
    };
    if (apiOf(url) === 'app') return send(appQuery);
    return send(mainQuery).catch((error: unknown) => {
      if (!hasCode(error, 'GRAPHQL_VALIDATION_FAILED')) throw error;
      return send(appQuery);
    });
  }

  get #storageKey(): string {
    return this.#storageKeyAt(this.#deps.url);
  }

  #storageKeyAt(url: string): string {
    return `quorate-models ${url} ${this.#deps.user.name ?? ''}`;
  }

  #set(data: CatalogData & Details): ModelCatalog {
    const { digest, customMutations } = data;
    const catalog = new ModelCatalog(data);
    const isChanged = JSON.stringify(catalog) !== JSON.stringify(this.#catalog);
    if (isChanged || digest) this.#details = { digest, customMutations };
    if (isChanged) this.#deps.onChange((this.#catalog = catalog));
    return catalog;
  }
}
