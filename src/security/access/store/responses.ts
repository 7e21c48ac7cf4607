import { failedItem } from '../../../data/service/request/request-scope.ts';
import type { PageArguments } from '../../../data/service/indexes/index-api.ts';
import { shownBytesOf } from '../../../data/service/records/shown-size.ts';
import type { Signer } from '../../../data/service/signing/signer.ts';
import type {
  BatchItemResult,
  Caller,
  ClientReceipt,
  CompareAndSetResult,
  DeleteManyResult,
  Entry,
  EntryResult,
  FindEachResult,
  GetManyResult,
  Page,
  PutManyResult,
  RangeResult,
  ResponseSizeMeter,
  SnapshotResult,
  StoreResult,
  StoreWriteResult,
  TransactResult,
  WriteRef,
} from '../../../data/service/store.ts';
import { userIdOf } from '../../tenancy/principal.ts';
import { absentEntry, redactError, redactReceipt } from '../redact.ts';
import { userTransactionId } from '../transaction-id.ts';
import type { UserRequest } from '../user-request.ts';
import { withVisibleMembers } from '../visible-members.ts';
import type { Written } from './write-keys.ts';
import { StoreError } from '../../../base/errors.ts';
import { privateFieldsOf } from '../../../data/models/field-rules.ts';
import { maxBatchSize } from '../../../data/service/request/validation.ts';
import { readableFieldsOfEach } from '../private-fields.ts';

/**
 * Converts the store's results into one user's responses. It encrypts tokens, which contain key names, binds write IDs
 * to the user, and removes the names of replicas and the hidden members of records. It copies fields one by one, so a
 * new field is left out by default.
 */
export class Responses {
  readonly #signer: Signer;
  readonly #caller: Caller;
  #revealed: Map<Entry, Entry> | undefined;

  constructor(signer: Signer, caller: Caller) {
    this.#signer = signer;
    this.#caller = caller;
  }

  /**
   * Applies the rules of private fields to entries that the response will have. Without this call, those fields are
   * null. Throws if a lookup fails, or if `meter` has no capacity for the fields.
   */
  async reveal(
    request: UserRequest,
    entries: readonly Entry[],
    meter?: ResponseSizeMeter,
  ): Promise<void> {
    const { model } = request.keyspace;
    if (privateFieldsOf(model).length === 0) return;
    const revealed = (this.#revealed ??= new Map());
    let bytes = 0;
    for (let start = 0; start < entries.length; start += maxBatchSize) {
      const batch = entries.slice(start, start + maxBatchSize);
      const masks = await request.checkTogether(batch, (some) =>
        readableFieldsOfEach(request, some),
      );
      batch.forEach((entry, at) => {
        // During a push, the fields must follow the same version of the rules as their record.
        if (masks[at] === 0 && entry.keyspace.model === model) return;
        const visible = withVisibleMembers(entry, model, masks[at]);
        revealed.set(entry, visible);
        bytes += visible.privateBytes ?? 0;
      });
    }
    if (bytes > 0) meter?.add(bytes);
  }

  /** Like `reveal`, and ends each page where the fields have filled it. The store has counted only the public ones. */
  async revealPages(
    request: UserRequest,
    pages: readonly Page[],
    { meter, queries }: { meter: ResponseSizeMeter | undefined; queries: readonly PageArguments[] },
  ): Promise<readonly Page[]> {
    const entries: Entry[] = [];
    for (const { edges } of pages) for (const { entry } of edges) entries.push(entry);
    let added = 0;
    await this.reveal(request, entries, { add: (bytes) => void (added = bytes) });
    // A typed query cuts its own pages from these.
    if (added === 0 || !meter?.isForUser) return pages;
    const { pageBytes } = request.deps.coordinator;
    // Measuring every row again would cost more than a slightly longer page.
    const isSmall = added < pageBytes / 16;
    const cut = pages.map((page, at): Page => {
      if (isSmall) return page;
      const { edges, receipt, hasNextPage, hasPreviousPage } = page;
      const reverse = queries[at]?.last !== undefined;
      let [bytes, kept] = [0, 0];
      for (const { entry } of reverse ? edges.toReversed() : edges) {
        const size = shownBytesOf(this.#revealed?.get(entry) ?? entry);
        if (bytes < pageBytes) kept += 1;
        else added -= size;
        bytes += size;
      }
      if (kept === edges.length) return page;
      return reverse
        ? { edges: edges.slice(-kept), receipt, hasNextPage, hasPreviousPage: true }
        : { edges: edges.slice(0, kept), receipt, hasNextPage: true, hasPreviousPage };
    });
    if (added > 0) meter.add(added);
    return cut;
  }

  /** The writes have been applied, so a failed lookup hides their entries instead of failing the request. */
  revealWritten(request: UserRequest, entries: readonly Entry[]): Promise<void> {
    return this.reveal(request, entries).catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error;
      for (const entry of entries) this.#revealed?.set(entry, absentEntry(entry));
    });
  }

  visible(entry: Entry): Entry {
    return this.#revealed?.get(entry) ?? withVisibleMembers(entry);
  }

  token(token: string): string {
    return this.#signer.encrypt(token);
  }

  /** The session is signed and encrypted on first use, because many operations do not select it. */
  common(result: StoreResult): StoreResult {
    const encrypt = (): string => this.token(result.session);
    let session: string | undefined;
    return {
      receipt: redactReceipt(result.receipt),
      get session() {
        return (session ??= encrypt());
      },
    };
  }

  entry(result: EntryResult): EntryResult {
    return Object.assign(this.common(result), { entry: this.visible(result.entry) });
  }

  entries(result: GetManyResult): GetManyResult {
    const entries = result.entries.map((entry) => this.visible(entry));
    return Object.assign(this.common(result), { entries });
  }

  /** A ticket is always encrypted. */
  snapshot(result: SnapshotResult): SnapshotResult {
    return Object.assign(this.entries(result), { ticket: result.ticket });
  }

  range(result: RangeResult, page: Page = result): RangeResult {
    return Object.assign(this.common(result), this.#rowsOf(page));
  }

  pages({ pages, session }: FindEachResult): FindEachResult {
    return {
      pages: pages.map((page) => ({ receipt: redactReceipt(page.receipt), ...this.#rowsOf(page) })),
      session: this.token(session),
    };
  }

  #rowsOf(page: Page): Omit<Page, 'receipt'> {
    const { hasNextPage, hasPreviousPage, startCursor, endCursor } = page;
    return {
      edges: page.edges.map((edge) => new UserEdge(this, edge)),
      hasNextPage,
      hasPreviousPage,
      ...(startCursor !== undefined && { startCursor: this.token(startCursor) }),
      ...(endCursor !== undefined && { endCursor: this.token(endCursor) }),
    };
  }

  /** The response has the fields of every kind of write. Only a failed `compareAndSet` lacks a write ID. */
  write(written: Written): StoreWriteResult & CompareAndSetResult {
    return new UserWriteResponse(this, written) as StoreWriteResult & CompareAndSetResult;
  }

  item(item: BatchItemResult): BatchItemResult {
    const { key } = item;
    if ('result' in item)
      return { key, result: this.write({ result: item.result, entry: item.result.entry }) };
    const failed = failedItem(key, this.error(item.cause) as StoreError);
    const { writeId } = item;
    return { ...failed, ...(writeId !== undefined && { writeId: this.issueWriteId(writeId) }) };
  }

  batch({ results, session, isUntracked }: PutManyResult): PutManyResult {
    return {
      results: results.map((item) => this.item(item)),
      session: this.token(session),
      isUntracked,
    };
  }

  deletion({ deleted, failed, session }: DeleteManyResult): DeleteManyResult {
    return { deleted, failed: failed.map((item) => this.item(item)), session: this.token(session) };
  }

  transaction(result: TransactResult): TransactResult {
    const { applied, failed, transactionId, writeId } = result;
    return {
      ...this.entries(result),
      applied,
      failed: failed.map(({ keyspace, key }) => ({ keyspace, key })),
      transactionId: userTransactionId(this.#signer, this.#caller.tenant, transactionId),
      writeId: writeId && this.issueWriteId(writeId),
    };
  }

  /** Pass `existingKey` only if the user may read that key. */
  error(error: unknown, existingKey?: string): unknown {
    return redactError(error, (writeId) => this.issueWriteId(writeId), existingKey);
  }

  issueWriteId(writeId: string): string {
    return this.token(this.#signer.sign('userWriteId', this.#binding(), writeId));
  }

  /** Returns `ref` with the store's ID of the write. Throws BAD_USER_INPUT unless the ID was issued to this user. */
  verify<Ref extends WriteRef>(ref: Ref): Ref {
    const writeId = this.#signer.verify('userWriteId', this.#binding(), ref.writeId, 'writeId');
    return { ...ref, writeId };
  }

  #binding(): readonly string[] {
    return [this.#caller.tenant, userIdOf(this.#caller)];
  }
}

/** Encrypts its cursor lazily, because most operations select only the last one. */
class UserEdge {
  readonly entry: Entry;
  readonly #responses: Responses;
  readonly #edge: RangeResult['edges'][number];

  constructor(responses: Responses, edge: RangeResult['edges'][number]) {
    this.entry = responses.visible(edge.entry);
    this.#responses = responses;
    this.#edge = edge;
  }

  get cursor(): string {
    return this.#responses.token(this.#edge.cursor);
  }
}

/** Encrypts its tokens lazily, because most operations do not select the write ID. */
class UserWriteResponse {
  readonly entry: Entry;
  readonly receipt: ClientReceipt;
  readonly applied: boolean;
  readonly overwritten: number;
  readonly #responses: Responses;
  readonly #result: StoreWriteResult | CompareAndSetResult;
  #session: string | undefined;

  constructor(responses: Responses, { result, entry }: Written) {
    this.entry = responses.visible(entry);
    this.receipt = redactReceipt(result.receipt);
    this.applied = !('applied' in result) || result.applied;
    // It counts stored versions, so it is hidden along with the entry.
    const isHidden = entry.cell.siblings.length === 0;
    this.overwritten = 'overwritten' in result && !isHidden ? result.overwritten : 0;
    this.#responses = responses;
    this.#result = result;
  }

  get session(): string {
    return (this.#session ??= this.#responses.token(this.#result.session));
  }

  get writeId(): string | undefined {
    const { writeId } = this.#result;
    return writeId && this.#responses.issueWriteId(writeId);
  }
}
