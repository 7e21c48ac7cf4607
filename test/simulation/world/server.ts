import type { CellRef } from '../../../src/replication/replica/cell-ref.ts';
import type { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import type { MemorySnapshot } from '../../support/memory-replica/memory-rows.ts';
import type { Random } from '../../../src/base/runtime/random.ts';
import type { Process } from './process.ts';
import type { Schedule } from './schedule.ts';
import type { Standby } from './standby.ts';
import { TransactionLog } from './transaction-log.ts';

/** The fraction of transactions that stay open, and for how long at most. */
export interface OpenTransactions {
  readonly share: number;
  readonly maxMs: number;
  /** A key whose transactions always commit immediately. */
  readonly spares?: string;
}

interface Transaction {
  readonly xid: number;
  /** The key of the locked row. */
  readonly key: string;
  /** The fence at statement start. A statement reads it before waiting for its lock. */
  readonly epoch: number;
  readonly work: () => void;
  /** Called if the server crashes during the transaction. */
  readonly lost: () => void;
}

/** The machine that hosts a replica. It can crash, freeze or lose its disk. */
export class Server {
  readonly id: string;
  readonly process: Process;
  readonly replica: MemoryReplica;
  readonly log = new TransactionLog();
  readonly #schedule: Schedule;
  readonly #random: Random;
  /** Without faults, every transaction commits immediately. */
  open: OpenTransactions = { share: 0, maxMs: 0 };
  #state: 'UP' | 'DOWN' | 'FROZEN' = 'UP';
  #boot = 1;
  #waiting: (() => void)[] = [];
  /** Lock queue per key. The first transaction holds the lock. */
  #locks = new Map<string, Transaction[]>();
  /** The commits that wait for a script, by key. */
  readonly #keptOpen = new Map<string, (() => void)[]>();
  #logged = 0;
  /** Collected rows that a restore from an older copy brought back. */
  readonly broughtBack = new Set<string>();
  /** Standbys that this server's name resolves to, by calling process. */
  readonly standbys = new Map<string, Standby>();
  /** Callbacks waiting for each transaction to end. */
  readonly #awaited = new Map<Transaction, (() => void)[]>();
  readonly #listeners: ((refs: readonly CellRef[]) => void)[] = [];
  #afterChange: (() => void) | undefined;

  constructor(
    args: { process: Process; replica: MemoryReplica },
    time: { schedule: Schedule; random: Random },
  ) {
    this.id = args.replica.id;
    this.process = args.process;
    this.replica = args.replica;
    this.#schedule = time.schedule;
    this.#random = time.random;
    this.replica.identityStore.onLogRestarted = () => this.log.restart(this.#schedule.nowMs);
  }

  get state(): 'UP' | 'DOWN' | 'FROZEN' {
    return this.#state;
  }

  /** Increases with every restart, which breaks earlier connections. */
  get boot(): number {
    return this.#boot;
  }

  /** Runs a request now, or when the server thaws. */
  arrive(request: () => void): void {
    if (this.#state === 'FROZEN') this.#waiting.push(request);
    else request();
  }

  /**
   * Runs a write in a transaction that locks its key and may stay open for a while. Its effects become visible on
   * commit.
   */
  transact(key: string, work: () => void, lost: () => void): void {
    const xid = this.log.begin();
    const { epoch } = this.replica.identityStore;
    const transaction = { xid, key, epoch, work, lost };
    const holders = this.#locks.get(key);
    if (holders) holders.push(transaction);
    else {
      this.#locks.set(key, [transaction]);
      this.#hold(transaction);
    }
  }

  /** Lets no write of a key commit until the returned function is called. */
  keepOpen(key: string): () => void {
    const commits: (() => void)[] = [];
    this.#keptOpen.set(key, commits);
    return () => {
      this.#keptOpen.delete(key);
      for (const commit of commits) this.arrive(commit);
    };
  }

  /** Resolves when all writes started so far have ended. */
  async idle(): Promise<void> {
    const open = [...this.#locks.values()].flat();
    await Promise.all(
      open.map((transaction) => {
        const { promise, resolve } = Promise.withResolvers<undefined>();
        this.#awaited.set(transaction, [
          ...(this.#awaited.get(transaction) ?? []),
          () => resolve(undefined),
        ]);
        return promise;
      }),
    );
  }

  /** Calls `task` after every change from now on. */
  onLogged(task: (refs: readonly CellRef[]) => void): void {
    this.#listeners.push(task);
  }

  /** Calls `task` once, after the next change commits and before its response is sent. */
  afterNextChange(task: () => void): void {
    this.#afterChange = task;
  }

  crash(): void {
    this.#state = 'DOWN';
    this.#boot += 1;
    this.log.crash();
    this.#abort();
    this.replica.barriers.closeAll();
    this.replica.identityStore.boot = this.#boot;
    // Queued requests see the new boot number and fail with a broken connection.
    for (const request of this.#waiting.splice(0)) request();
  }

  freeze(): void {
    if (this.#state === 'UP') this.#state = 'FROZEN';
  }

  /** Resumes after a freeze or crash and runs any queued requests. */
  recover(): void {
    this.#state = 'UP';
    for (const request of this.#waiting.splice(0)) request();
  }

  /**
   * Installs an empty disk. With `behindProxy`, callers keep their connections, and only the incarnation in each
   * statement reveals the change.
   */
  wipe(incarnation: string, behindProxy: boolean): void {
    if (!behindProxy) this.crash();
    this.#abort();
    this.replica.wipe(incarnation);
    this.log.wipe();
    this.#logged = 0;
    this.recover();
  }

  /** Replaces the disk with an older copy. The server stays down until `recover`. */
  restore(copy: MemorySnapshot): void {
    this.crash();
    const before = new Map(this.replica.snapshot());
    this.replica.restore(copy);
    for (const [name, { digest }] of this.replica.snapshot())
      if (digest !== 0n && !before.get(name)?.digest) this.broughtBack.add(name);
    this.log.wipe();
    this.#logged = this.replica.changes.length;
  }

  /** Simulates moving the rows to another server by dump, with writes paused. */
  move(isTrusted: boolean): void {
    this.crash();
    const { identityStore } = this.replica;
    const { incarnation, location } = identityStore;
    const rows = { ...identityStore.save(), paused: incarnation, nextXid: 3n };
    identityStore.load(isTrusted ? { ...rows, lastLogged: 0n } : rows, '');
    identityStore.location = { ...location, server: `${location.server}, moved` };
    this.log.isTrusted = isTrusted;
    this.log.renumber();
    this.recover();
  }

  #hold(transaction: Transaction): void {
    const seq = this.log.draw();
    const commits = this.#keptOpen.get(transaction.key);
    if (commits) return void commits.push(() => this.#commit(transaction, seq));
    const { share, maxMs, spares } = this.open;
    if (share === 0 || transaction.key === spares || this.#random.next() >= share)
      return this.#commit(transaction, seq);
    this.#schedule.after(this.#random.next() * maxMs, () =>
      this.arrive(() => this.#commit(transaction, seq)),
    );
  }

  #commit(transaction: Transaction, seq: number): void {
    const { key, xid, work } = transaction;
    const holders = this.#locks.get(key);
    if (holders?.[0] !== transaction) return; // it was aborted
    const { identityStore, barriers } = this.replica;
    if (barriers.isHeld)
      return barriers.pass(() => this.arrive(() => this.#commit(transaction, seq)));
    identityStore.epochAtStatementStart = transaction.epoch;
    work();
    identityStore.epochAtStatementStart = undefined;
    this.#finish(transaction);
    const changes = this.replica.changes.slice(this.#logged);
    this.#logged = this.replica.changes.length;
    const atMs = this.#schedule.nowMs;
    const rows = changes.map((change, at) => ({
      ...change,
      ...{ xid, atMs, seq: at === 0 ? seq : this.log.draw() },
    }));
    this.log.end(xid, rows);
    if (rows.length > 0) this.#notifyListeners(rows.map(({ ref }) => ref));
    holders.shift();
    const next = holders.at(0);
    if (next) this.#hold(next);
    else this.#locks.delete(key);
  }

  #notifyListeners(refs: readonly CellRef[]): void {
    for (const task of this.#listeners) task(refs);
    this.#afterChange?.();
    this.#afterChange = undefined;
  }

  #abort(): void {
    const open = [...this.#locks.values()].flat();
    this.#locks = new Map();
    for (const transaction of open) {
      transaction.lost();
      this.#finish(transaction);
    }
  }

  #finish(transaction: Transaction): void {
    for (const notify of this.#awaited.get(transaction) ?? []) notify();
    this.#awaited.delete(transaction);
  }
}
