import type { Deps } from '../coordinator/deps.ts';
import { valueBytes } from '../coordinator/range/page-fill.ts';
import { combineReceipts, receiptOfNone, type Receipt } from '../coordinator/receipt.ts';
import { AttemptConfirmer } from '../coordinator/write/attempt-confirmer.ts';
import { StoreError } from '../errors.ts';
import { checkCount, checkEdits, checkKey, checkValue, checkWriteOptions } from './arguments.ts';
import { afterMany, failedItem, type RequestScope } from './request-scope.ts';
import type { Cluster } from './cluster.ts';
import { readCopies } from './copies.ts';
import { doesWithoutValues } from './entry.ts';
import { conflictsIn } from './conflicts.ts';
import type { Directory } from './keyspaces/directory.ts';
import type { Keyspace } from './keyspaces/keyspace.ts';
import { sealContext } from './opaque.ts';
import { deleteMany, deleteRange } from './deletions.ts';
import { getEach } from './get-each.ts';
import { readRange } from './range-page.ts';
import { Reader } from './reader.ts';
import { levelled, timesOf, type TimeoutRules } from './request-plan.ts';
import { Requests } from './requests.ts';
import type { Sealer } from './seal.ts';
import { SessionKeeper } from './sessions/session-keeper.ts';
import { Settler } from './settler.ts';
import type { Session } from './sessions/session.ts';
import type {
  ConsistencyOptions,
  Caller,
  ClusterView,
  CompareAndSetAnswer,
  CompareAndSetArguments,
  DeleteArguments,
  Entry,
  EntryAnswer,
  ItemAnswer,
  KeyRef,
  ManyAnswer,
  PutArguments,
  PutManyArguments,
  RangeAnswer,
  RangeArguments,
  Store,
  UpdateArguments,
  WriteAnswer,
  WriteOptions,
} from './store.ts';
import { openExpectation, writeOrder } from './write-order.ts';
import { compareAndSet, writeVersion } from './writer.ts';

export interface DataStoreDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly sealer: Sealer;
  readonly timeouts: TimeoutRules;
}

/**
 * The store, over a cluster of replicas: levels become plans here, and answers become entries with
 * receipts and sessions.
 */
export class DataStore implements Store {
  readonly #deps: DataStoreDeps & { readonly reader: Reader };
  readonly #confirmer: AttemptConfirmer;
  readonly #keeper: SessionKeeper;
  readonly #reader: Reader;
  readonly #requests: Requests;
  readonly #settler: Settler;

  constructor(deps: DataStoreDeps) {
    this.#confirmer = new AttemptConfirmer(deps.coordinator);
    this.#keeper = new SessionKeeper(deps);
    this.#requests = new Requests({ ...deps, keeper: this.#keeper });
    this.#reader = new Reader({ ...deps, keeper: this.#keeper });
    this.#deps = { ...deps, reader: this.#reader };
    this.#settler = new Settler(deps);
  }

  async get(
    caller: Caller,
    { keyspace: name, key }: KeyRef,
    asked: ConsistencyOptions,
  ): Promise<EntryAnswer> {
    const begun = await this.#requests.begin(caller, name, { asked, path: 'read' });
    checkKey(key);
    const { keyspace, granted, session } = begun;
    const { entry, receipt } = await this.#reader.read({ keyspace, key }, { ...granted, session });
    if (!asked.hidesValues) asked.answer?.add(valueBytes(entry.cell));
    const after = this.#keeper.afterRead(session, entry, { ...granted, receipt });
    const next = this.#requests.bounded(begun, after, entry);
    return this.#requests.answer(begun, next instanceof Promise ? await next : next, {
      entry,
      receipt: levelled(keyspace, granted, receipt),
    });
  }

  getEach: Store['getEach'] = (...request) =>
    getEach(this, { ...this.#deps, requests: this.#requests, keeper: this.#keeper }, request);

  async getMany(
    caller: Caller,
    { keyspace: name, keys }: { keyspace: string; keys: readonly string[] },
    asked: ConsistencyOptions,
  ): Promise<ManyAnswer> {
    checkCount(keys.length, 'keys');
    const begun = await this.#requests.begin(caller, name, { asked, path: 'read', keys });
    for (const key of keys) checkKey(key, 'keys');
    const { keyspace, granted, session } = begun;
    const terms = { ...granted, session };
    const results = await this.#reader.readMany({ keyspace, keys }, { ...asked, terms });
    const reads = [...results.values()];
    // Keys that were read as one have one receipt.
    const receipts = [...new Set(reads.map((one) => one.receipt))];
    const receipt = receipts.length > 0 ? combineReceipts(receipts) : this.#receiptOfNone(begun);
    const entries = keys
      .map((key) => results.get(key)?.entry)
      .filter((entry) => entry !== undefined);
    const next = begun.isListed
      ? this.#keeper.afterReads(session, reads, granted)
      : afterMany(begun, entries);
    return this.#requests.answer(begun, await this.#requests.bounded(begun, next), {
      entries,
      receipt: levelled(keyspace, granted, receipt),
    });
  }

  async range(
    caller: Caller,
    what: RangeArguments,
    asked: ConsistencyOptions,
  ): Promise<RangeAnswer> {
    const begun = await this.#requests.begin(caller, what.keyspace, { asked, path: 'range' });
    const { keyspace, granted } = begun;
    const { coordinator, cluster, sealer } = this.#deps;
    const terms = { ...granted, session: begun.session };
    const hidesValues = doesWithoutValues(keyspace, asked);
    const { session, ...page } = await readRange(
      { deps: coordinator, cluster, sealer, reader: this.#reader },
      keyspace,
      { what, terms, hidesValues },
    );
    if (!hidesValues) for (const { entry } of page.edges) asked.answer?.add(valueBytes(entry.cell));
    return this.#requests.answer(begun, await this.#requests.bounded(begun, session), {
      ...page,
      receipt: levelled(keyspace, granted, page.receipt),
    });
  }

  async put(caller: Caller, what: PutArguments, asked: ConsistencyOptions): Promise<WriteAnswer> {
    const begun = await this.#requests.beginWrite(caller, what, asked);
    const value = checkValue(begun.keyspace, what.value);
    const { answer, after } = await this.#write(begun, what, { value });
    return this.#requests.answer(begun, after(begun.session), answer);
  }

  async update(
    caller: Caller,
    what: UpdateArguments,
    asked: ConsistencyOptions,
  ): Promise<WriteAnswer> {
    const begun = await this.#requests.beginWrite(caller, what, asked);
    const edits = checkEdits(begun.keyspace, what.changes);
    const { answer, after } = await this.#write(begun, what, { value: null, edits });
    return this.#requests.answer(begun, after(begun.session), answer);
  }

  async delete(
    caller: Caller,
    what: DeleteArguments,
    asked: ConsistencyOptions,
  ): Promise<WriteAnswer> {
    const begun = await this.#requests.beginWrite(caller, what, asked);
    const { answer, after } = await this.#write(begun, what, { value: null });
    return this.#requests.answer(begun, after(begun.session), answer);
  }

  async putMany(
    caller: Caller,
    { keyspace, items }: PutManyArguments,
    asked: ConsistencyOptions,
  ): Promise<{ results: readonly ItemAnswer[]; session: string }> {
    checkCount(items.length, 'items');
    for (const item of items) checkWriteOptions(item);
    const keys = items.map(({ key }) => key);
    const begun = await this.#requests.begin(caller, keyspace, { asked, path: 'write', keys });
    let { session } = begun;
    const results = await Promise.all(
      items.map(async ({ key, value, ...options }): Promise<ItemAnswer> => {
        try {
          const checked = value === null ? null : checkValue(begun.keyspace, value);
          const { answer, after } = await this.#write(
            begun,
            { keyspace, key, ...options },
            { value: checked },
          );
          session = after(session);
          return { key, answer: this.#requests.answer(begun, session, answer) };
        } catch (error) {
          if (!(error instanceof StoreError)) throw error;
          return failedItem(key, error);
        }
      }),
    );
    return this.#requests.answer(begun, session, { results });
  }

  conflicts: Store['conflicts'] = (...request) => conflictsIn(this, this.#deps, request);
  deleteMany: Store['deleteMany'] = (...request) => deleteMany(this, this.#deps, request);
  deleteRange: Store['deleteRange'] = (...request) => deleteRange(this, this.#deps, request);

  async compareAndSet(
    caller: Caller,
    what: CompareAndSetArguments,
    asked: ConsistencyOptions,
  ): Promise<CompareAndSetAnswer> {
    const begun = await this.#requests.beginWrite(caller, what, {
      ...asked,
      level: 'LINEARIZABLE',
      replicas: undefined,
    });
    const { keyspace, granted, session } = begun;
    const value = what.value === undefined ? null : checkValue(keyspace, what.value);
    const order = writeOrder(this.#deps, begun, { what, value, says: [what.expect] });
    const { cell, receipt, applied } = await compareAndSet(
      this.#deps.coordinator,
      order,
      openExpectation(this.#deps.sealer, keyspace, what),
    );
    this.#confirmer.confirmIfDue(order.key, cell);
    const entry = this.#reader.entry({ keyspace, key: what.key }, cell);
    const { writeId } = order.change;
    const after = applied
      ? this.#requests.afterWrite(begun, session, { entry, writeId, receipt })
      : // It is shown what stands there, and may inherit more than a token holds: nothing was written.
        await this.#requests.bounded(
          begun,
          this.#keeper.afterRead(session, entry, { ...granted, receipt }),
        );
    return this.#requests.answer(begun, after, {
      applied,
      entry,
      writeId: applied ? writeId : undefined,
      receipt: levelled(keyspace, granted, receipt),
    });
  }

  copies: Store['copies'] = (...request) => readCopies(this.#deps, request);
  resolveWrite: Store['resolveWrite'] = (...request) => this.#settler.resolve(...request);
  awaitReplication: Store['awaitReplication'] = (...request) => this.#settler.replicate(...request);

  keyspace(caller: Caller, name: string): Promise<Keyspace | undefined> {
    const { directory, timeouts, coordinator } = this.#deps;
    const { deadlineMs } = timesOf({}, coordinator.clock, timeouts);
    return directory.find(caller.tenant, name, deadlineMs);
  }
  keyspaces: Store['keyspaces'] = ({ tenant }) => this.#deps.directory.list(tenant);
  createKeyspace: Store['createKeyspace'] = ({ tenant }, name, settings) =>
    this.#deps.directory.create(tenant, name, settings);
  updateKeyspace: Store['updateKeyspace'] = ({ tenant }, name, changes) =>
    this.#deps.directory.update(tenant, name, changes);
  dropKeyspace: Store['dropKeyspace'] = ({ tenant }, name) =>
    this.#deps.directory.drop(tenant, name);

  joinSessions(caller: Caller, tokens: readonly string[]): Promise<string> {
    return this.#keeper.join(caller.tenant, tokens, this.#deps.timeouts.requestMs);
  }

  contextOf(entry: Entry): string {
    return sealContext(this.#deps.sealer, entry);
  }

  cluster(): ClusterView {
    const { cluster, coordinator } = this.#deps;
    const factor = Math.min(3, cluster.topology.members.length);
    return cluster.view(factor, coordinator.clock.monotonicMs());
  }

  /** One ordinary or consensus write of a begun request; `after` is what it adds to a session. */
  async #write(
    begun: RequestScope,
    what: KeyRef & WriteOptions,
    content: Pick<Parameters<typeof writeOrder>[2], 'value' | 'edits'>,
  ): Promise<{ answer: Omit<WriteAnswer, 'session'>; after: (session: Session) => Session }> {
    const { keyspace, granted } = begun;
    const order = writeOrder(this.#deps, begun, { what, ...content, says: [] });
    const { cell, receipt, overwritten = 0 } = await writeVersion(this.#deps.coordinator, order);
    this.#confirmer.confirmIfDue(order.key, cell);
    const entry = this.#reader.entry({ keyspace, key: what.key }, cell);
    const { writeId } = order.change;
    return {
      answer: { entry, writeId, overwritten, receipt: levelled(keyspace, granted, receipt) },
      after: (session) => this.#requests.afterWrite(begun, session, { entry, writeId, receipt }),
    };
  }

  #receiptOfNone({ keyspace, granted }: RequestScope): Receipt {
    const { epoch } = this.#deps.cluster.topology;
    const { replicationFactor } = keyspace;
    return receiptOfNone({ replicationFactor, required: granted.plan.need, epoch });
  }
}
