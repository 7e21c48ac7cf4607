import type { Clock } from '../../../base/runtime/clock.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import { Limiter } from '../../../base/runtime/limiter.ts';
import { barrierLimits, type Barrier, type CellSource, type SnapshotPosition } from '../barrier.ts';
import { ReplicaError, type CallOptions, type StoredCell } from '../replica.ts';
import type { CallKind } from './batching/call-kind.ts';
import { missingIdentityError } from './calls/cell-calls.ts';
import { keysKind } from './calls/digest-calls.ts';
import { wholeRead } from './calls/read-calls.ts';
import { positionOfHead } from './changes/log-position.ts';
import type { Connection } from './connection/connection.ts';
import { toReplicaError } from './connection/errors.ts';
import { headOfChanges } from './statements/change-statements.ts';

/** Ends the snapshot of a frozen caller, which would hold back vacuum forever. */
const snapshotIdleMs = 3_600_000;
/** The advisory lock that the triggers of migration 0035 make every write share. */
const lockKey = '31927672937510003';

/** Also returns whether the triggers are in place. Only Postgres 17 and later have `transaction_timeout`. */
const openSql = `
  select set_config(name, '0', false) from pg_settings where name = 'transaction_timeout';
  set lock_timeout = ${barrierLimits.drainMs};
  set idle_in_transaction_session_timeout = ${barrierLimits.holdMs};
  select count(*) = 2 from pg_trigger
  where tgname = 'quorate_barrier' and tgrelid in ('cells'::regclass, 'changes'::regclass) and tgenabled in ('O', 'A')`;

/**
 * A transaction's first query takes its snapshot, so the session takes the lock in an earlier one. Chaining them keeps
 * it in a transaction, where its idle timeout applies even after an error. The table lock lasts as long as the snapshot,
 * to which a rewritten table would look empty.
 */
const holdSql = `
  begin isolation level repeatable read read only;
  select pg_advisory_lock(${lockKey});
  commit and chain;
  lock table cells in access share mode nowait;
  savepoint barrier;
  select state = 'admitted', epoch, head.* from replica, (${headOfChanges.text}) head`;

/** Drops the other locks, and keeps the snapshot. A barrier that expired has ended the session. */
const releaseSql = `
  select pg_advisory_unlock(${lockKey});
  rollback to savepoint barrier;
  set local idle_in_transaction_session_timeout = ${snapshotIdleMs}`;

interface BarrierDeps {
  readonly id: string;
  readonly clock: Clock;
}

/**
 * An advisory lock and a snapshot in one session. The database's triggers make the writes of every release wait for the
 * lock. The transaction never gets an ID, so it does not hold back the change log's cursors.
 */
export class PostgresBarrier implements Barrier, CellSource {
  readonly id: string;
  readonly #clock: Clock;
  readonly #connection: Connection;
  /** `pg` has deprecated sending a statement while another is running. */
  readonly #turns = new Limiter({ maxRunning: 1, maxQueued: Infinity });

  private constructor(connection: Connection, { id, clock }: BarrierDeps) {
    this.id = id;
    this.#clock = clock;
    this.#connection = connection;
  }

  static async open(
    connecting: Promise<Connection>,
    options: BarrierDeps & CallOptions,
  ): Promise<Barrier> {
    const connection = await withDeadline(options.clock, connecting, options.deadlineMs);
    if (!connection) {
      connecting.then((late) => late.destroy()).catch(() => undefined);
      throw timeoutError();
    }
    const barrier = new PostgresBarrier(connection, options);
    const [row] = await barrier.#await(connection.runScript(openSql), options);
    if (row?.[0] === true) return barrier;
    barrier.close();
    throw new ReplicaError(
      'REFUSED',
      'the triggers named quorate_barrier are missing or disabled; run "quorate migrate", or enable them',
      false,
    );
  }

  async hold(options: CallOptions): Promise<SnapshotPosition> {
    const [row] = await this.#await(this.#connection.runScript(holdSql), options);
    if (!row) throw missingIdentityError();
    const [isAdmitted, fence, ...head] = row;
    return { ...positionOfHead(head), isAdmitted: isAdmitted === true, fence: Number(fence) };
  }

  async release(options: CallOptions): Promise<CellSource> {
    await this.#await(this.#connection.runScript(releaseSql), options);
    return this;
  }

  keyDigests: CellSource['keyDigests'] = (request, options) =>
    this.#call(keysKind(request), undefined, options);

  /** The cast is safe because the read omits no cell. */
  readMany: CellSource['readMany'] = (refs, options) =>
    this.#call(wholeRead, { refs, shared: undefined }, options) as Promise<readonly StoredCell[]>;

  close(): void {
    this.#connection.destroy();
  }

  async #call<Call, Reply>(
    kind: CallKind<Call, Reply>,
    call: Call,
    options: CallOptions,
  ): Promise<Reply> {
    const values = kind.values([call], this.#connection);
    const running = this.#turns.run(() => this.#connection.run(kind.statement, values));
    const [reply] = kind.replies(await this.#await(running, options), [call]);
    if (reply instanceof ReplicaError) throw reply;
    return reply as Reply;
  }

  /** Any failure ends the transaction, so it also closes the session. */
  async #await<T extends object>(work: Promise<T>, { deadlineMs }: CallOptions): Promise<T> {
    try {
      const result = await withDeadline(this.#clock, work, deadlineMs);
      if (!result) throw timeoutError();
      return result;
    } catch (error) {
      this.close();
      throw toReplicaError(error);
    }
  }
}

function timeoutError(): ReplicaError {
  return new ReplicaError('TIMEOUT', 'no response in time', false);
}
