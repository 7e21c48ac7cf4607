import { Observable } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { asError, hasCode } from '../errors.ts';
import { isUntrusted, extensionOf } from '../links/extension.ts';
import { quorumCovering, type RereadLevel } from '../links/named-level.ts';
import { isTransientWriteError } from '../links/retry-policy.ts';
import { compareKeys } from '../sync/key-order.ts';
import type { RecordState } from '../sync/record-state.ts';
import { lacksQuorum, readAtQuorum } from '../sync/rereads.ts';
import type { ListSpec, Page } from '../sync/list-spec.ts';
import { type FeedEvent, type Source, type Target, stalledEvent } from '../sync/source.ts';
import type { Origin, SyncData } from '../sync/sync-data.ts';
import { errorOf, type Transport } from '../sync/transport.ts';
import {
  entriesQuery,
  feedSubscription,
  levelQuery,
  rangeQuery,
  readLevelQuery,
  type EntryKey,
  type EntryNode,
  type FeedEvent as ChangeEvent,
  type Level,
  type RangePage,
  type ReadReceipt,
} from './documents.ts';
import {
  findQuery,
  findSubscription,
  indexAccentsQuery,
  indexCasesQuery,
  indexOptionsQuery,
  withKeyPrefix,
  type IndexOptions,
  type IndexSelection,
} from './find-documents.ts';
import {
  learnIndex,
  pageOf,
  type KeyList,
  type KeyListSpec,
  type KeySelection,
  type ReadOptions,
} from './key-lists.ts';
import { pageVariables, type Paging } from './paging.ts';
import { documentFor, laterReads } from './receipt.ts';

/** The parts of the key store that receive what the source reads. */
export interface KeySink {
  readonly data: SyncData<EntryNode>;
  tick(): number;
  read<T>(keyspace: string, send: () => Promise<T>): Promise<{ result: T; startedAt: number }>;
  readKey(
    key: EntryKey,
    options: ReadOptions,
    liveAt: number,
  ): Promise<{ entry: EntryNode; receipt?: ReadReceipt }>;
  accept(keyspace: string, node: EntryNode, origin: Origin): unknown;
  noteGap(keyspace: string): void;
  dropKeyspace(keyspace: string): void;
  dropDenied(list: KeyList, startedAt: number): void;
}

const maxKeysPerRead = 100;
const lastPage = { hasNextPage: false, hasPreviousPage: false, startCursor: null, endCursor: null };

/** Reads and follows keys for the engine, through `get`, `getMany`, `range`, `find` and `changes`. */
export class KeySource implements Source<EntryNode> {
  readonly readsAtStart = false;
  readonly #transport: Transport;
  readonly #keys: KeySink;
  /** Each keyspace's default read level. A later change of that level leaves rereads at a quorum. */
  readonly #defaultLevels = new Map<string, Level | undefined>();

  constructor(transport: Transport, keys: KeySink) {
    this.#transport = transport;
    this.#keys = keys;
  }

  signatureOf(): string {
    return '';
  }

  isDenied(error: unknown): boolean {
    return this.#transport.deniesUser(error);
  }

  async readRecords(keyspace: string, records: readonly RecordState<EntryNode>[]): Promise<void> {
    const keys = this.#keys;
    for (let start = 0; start < records.length; start += maxKeysPerRead) {
      const batch = records.slice(start, start + maxKeysPerRead);
      const ids = batch.map(({ id }) => id);
      const { result, startedAt } = await keys.read(keyspace, () => this.readQuorum(keyspace, ids));
      for (const node of result) keys.accept(keyspace, node, { kind: 'quorum', startedAt });
      const returned = new Set(result.map(({ key }) => key));
      for (const record of batch)
        if (!returned.has(record.id) && record.changedAt < startedAt) keys.data.forget(record);
    }
  }

  /**
   * Reads keys at QUORUM, or at the regional level that the application uses. If the user may not read some of the keys,
   * the result has only those that are readable and exist.
   */
  async readQuorum(keyspace: string, keys: readonly string[]): Promise<readonly EntryNode[]> {
    const quorum =
      this.#transport.regionalLevelOf(keyspace) ?? (await this.#defaultQuorum(keyspace));
    const read = (consistency?: Level) => this.#getMany(keyspace, keys, consistency);
    return readAtQuorum(quorum, read)
      .catch(async (error: unknown) => {
        if (!lacksQuorum(error) || quorum !== 'QUORUM') throw error;
        if (!(await this.#defaultsToLocal(keyspace, keys[0] ?? ''))) throw error;
        return readAtQuorum('LOCAL_QUORUM', read);
      })
      .catch((error: unknown) => {
        if (!this.isDenied(error)) throw error;
        return [];
      });
  }

  async readPage(list: KeyList, spec: ListSpec<EntryNode>): Promise<Page> {
    const keys = this.#keys;
    const { collection: keyspace } = list;
    const { id: key } = spec.selection;
    const options = { ...(spec as KeyListSpec).paging, pageSize: spec.pageSize };
    // Only the first read may be stale. Later ones must cover what the feed does not.
    const isFirst = !list.edge && spec.origin === undefined && list.liveAt === Infinity;
    const paging = isFirst ? options : laterReads(options);
    const kind = paging.maxStalenessMs ? 'cache' : 'read';
    const startedAt = keys.tick();
    try {
      let response: RangePage;
      if (key === undefined) {
        const read = await keys.read(keyspace, () => this.#fetchPage(list, spec.origin, paging));
        response = read.result;
        for (const node of response.nodes)
          keys.accept(keyspace, node, { kind, startedAt: read.startedAt });
      } else {
        const { entry, receipt } = await keys.readKey({ keyspace, key }, paging, list.liveAt);
        response = { nodes: [entry], pageInfo: lastPage, ...(receipt && { receipt }) };
      }
      if (paging.withReceipt) list.extras = { ...list.extras, receipt: response.receipt };
      if (kind === 'cache') list.staleAt = keys.tick();
      return pageOf(list, response, { kind, startedAt });
    } catch (error) {
      if (hasCode(error, 'KEYSPACE_NOT_FOUND')) keys.dropKeyspace(keyspace);
      if (this.isDenied(error)) keys.dropDenied(list, startedAt);
      throw error;
    }
  }

  /** `resumeLink` resumes the subscription from its last cursor, so the engine sees only the errors that end it. */
  subscribe({ collection: keyspace, selection }: Target<EntryNode>): Observable<FeedEvent> {
    const keys = this.#keys;
    const { variables, isIndex } = selection as KeySelection;
    const selected = variables as IndexSelection;
    return new Observable((observer) => {
      const quorateOnRetry = (cause: unknown): void => {
        const error = Array.isArray(cause) ? errorOf({ errors: cause }) : undefined;
        observer.next({ type: 'stalled', error: error ?? asError(cause) });
      };
      // The reply reports a stall. An older gateway would refuse a document that selects `isStalled`.
      const context = { quorateOnRetry, quorateExtension: {} };
      const results = isIndex
        ? this.#transport.observe(withKeyPrefix(findSubscription, selected), selected, context)
        : this.#transport.observe(feedSubscription, variables as { keyspace: string }, context);
      let isLive = false;
      const fail = (error: unknown): void => {
        if (isLive && hasCode(error, 'KEYSPACE_NOT_FOUND')) {
          keys.noteGap(keyspace);
          keys.dropKeyspace(keyspace);
        }
        observer.error(error);
      };
      return results.subscribe({
        next(result): void {
          const error = errorOf(result);
          if (error) return fail(error);
          isLive = true;
          const event = (result as { data: { changes: ChangeEvent } }).data.changes;
          if (event.__typename === 'EntryChanged') {
            keys.accept(keyspace, event.entry, { kind: 'event', startedAt: keys.tick() });
            observer.next({ type: 'changed', id: event.entry.key });
          } else if (event.__typename === 'EntryLeft')
            observer.next({ type: 'left', id: event.key });
          else if (event.__typename === 'FeedGap') {
            keys.noteGap(keyspace);
            observer.next({ type: 'gap' });
          } else if (extensionOf(result)?.['isStalled']) observer.next(stalledEvent(keyspace));
          else observer.next({ type: 'bookmark' });
        },
        error: fail,
        complete: () => observer.complete(),
      });
    });
  }

  async #fetchPage(list: KeyList, cursor: string | undefined, paging: Paging): Promise<RangePage> {
    const { variables: selected, isIndex } = (list.spec as KeyListSpec).selection;
    const variables = { ...selected, ...pageVariables(paging, cursor) };
    if (!isIndex) {
      const query = documentFor(rangeQuery, paging);
      return (await this.#transport.request(query, variables as { keyspace: string })).range;
    }
    const args = { ...(variables as IndexSelection), withIndexes: cursor === undefined };
    const finding = this.#transport.request(
      documentFor(withKeyPrefix(findQuery, args), paging),
      args,
    );
    // Only a model's indexes have options, and a model's name starts with a capital letter.
    const [response, options] =
      args.withIndexes && /^[A-Z]/.test(args.keyspace)
        ? await Promise.all([finding, this.#readIndexOptions(args.keyspace)])
        : [await finding];
    if (!args.withIndexes || learnIndex(list, response, options)) return response.find;
    // `find` reloads a gateway's list of indexes if it lacks the name, but `keyspace` may have used the old list.
    const message = `The definition of index "${args.index}" is not available yet. Try again.`;
    throw new CombinedGraphQLErrors({
      errors: [{ message, extensions: { code: 'INDEX_BUILDING', retryable: true } }],
    });
  }

  /** Returns undefined if the gateway is too old for these options. Throws if it trusts none of the documents. */
  async #readIndexOptions(keyspace: string): Promise<IndexOptions | undefined> {
    const errors: unknown[] = [];
    for (const query of [indexAccentsQuery, indexOptionsQuery, indexCasesQuery])
      try {
        return await this.#transport.request(query, { keyspace });
      } catch (error) {
        if (isTransientWriteError(error)) throw error;
        errors.push(error);
      }
    if (errors.every(isUntrusted)) throw errors[0];
    return undefined;
  }

  async #getMany(keyspace: string, keys: readonly string[], consistency: Level | undefined) {
    const transport = this.#transport;
    const common = { keyspace, ...(consistency && { consistency }) };
    try {
      return (await transport.request(entriesQuery, { ...common, keys })).getMany.entries;
    } catch (error) {
      if (!this.isDenied(error) || keys.length === 1) throw error;
    }
    // One denied key fails `getMany`, whereas a range leaves it out.
    const sorted = [...keys].sort(compareKeys);
    // Keys cannot contain NUL, so no key sorts between the last one and this bound.
    const bounds = { from: sorted[0] ?? '', to: `${sorted.at(-1) ?? ''}\u0001`, first: 100 };
    const nodes: EntryNode[] = [];
    for (let page: { after?: string } | undefined = {}; page;) {
      const variables: typeof common & typeof bounds = { ...common, ...bounds, ...page };
      const { range } = await transport.request(rangeQuery, variables);
      nodes.push(...range.nodes.filter(({ key }) => keys.includes(key)));
      const after = range.pageInfo.hasNextPage && range.pageInfo.endCursor;
      page = after ? { after } : undefined;
    }
    return nodes;
  }

  async #defaultQuorum(keyspace: string): Promise<RereadLevel> {
    const levels = this.#defaultLevels;
    if (!levels.has(keyspace))
      await this.#transport.request(readLevelQuery, { keyspace }).then(
        (data) => levels.set(keyspace, data.keyspace?.defaultReadLevel),
        (error: unknown) => {
          if (isTransientWriteError(error)) throw error;
          levels.set(keyspace, undefined);
        },
      );
    return quorumCovering([levels.get(keyspace)]) ?? 'QUORUM';
  }

  /** Only a receipt reveals the default level, because another link may add a `quorate-consistency` header. */
  #defaultsToLocal(keyspace: string, key: string): Promise<boolean> {
    return this.#transport.request(levelQuery, { keyspace, key }).then(
      ({ get }) => get.receipt.level === 'LOCAL_QUORUM',
      () => false,
    );
  }
}
