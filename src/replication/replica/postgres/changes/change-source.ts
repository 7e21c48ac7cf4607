import type pg from 'pg';
import type { Clock } from '../../../../base/runtime/clock.ts';
import { heapShareBytes } from '../../../../base/runtime/heap.ts';
import type {
  ChangePage,
  ChangePosition,
  ChangeSession,
  ChangeSource,
  ChangeFilter,
  LogStart,
  RecentQuery,
  RecentChanges,
} from '../../change-source.ts';
import type { StoredKeyspace } from '../../index-store.ts';
import { ReplicaError } from '../../replica.ts';
import type { ReplacedCell, ScanQuery, ScanStep } from '../../undo-log.ts';
import { decodeNotices } from '../../write-notice.ts';
import { recentChanges } from './recent-changes.ts';
import {
  parseChange,
  parseChangedKey,
  positionAfter,
  rangeBounds,
  keyFilterColumns,
  withRemovedTerms,
} from './change-rows.ts';
import { detectGap, positionOfHead, unseenTransactions } from './log-position.ts';
import { readReplacedCells, scanLog } from './undo-log.ts';
import * as sql from '../statements/change-statements.ts';
import type { Row } from '../connection/connection.ts';
import { toReplicaError } from '../connection/errors.ts';
import { destroySession, openSession, streamOf } from '../connection/session.ts';
import type { Statement } from '../statements/statements.ts';
import { feedName, quietFeedName } from './change-notifier.ts';

export interface PostgresChangeSourceOptions {
  readonly id: string;
  readonly url: string;
  readonly clock: Clock;
  /** Timeout for TCP, TLS and the startup message together. A frozen server accepts TCP but never responds. */
  readonly connectMs: number;
  /** Timeout for each statement. The session is closed when it expires. */
  readonly queryTimeoutMs: number;
}

const pageRows = 1000;
/** A gateway holds a page of every replica at once. */
const pageBytes = Math.min(4_000_000, Math.floor(heapShareBytes() / 16));
/**
 * Sequential scans are off because a freshly filled log has no planner statistics. Generic plans are forced because
 * Postgres would otherwise replan each poll for its Bloom filter, at three times the cost of the poll.
 */
const settings = {
  ...{ jit: 'off', enable_seqscan: 'off', plan_cache_mode: 'force_generic_plan' },
  ...{ statement_timeout: 30_000, lock_timeout: 5_000 },
};

/** Each session has its own connection, so a slow reader does not delay others. */
export function postgresChangeSource(options: PostgresChangeSourceOptions): ChangeSource {
  return {
    id: options.id,
    async open(events) {
      const session = await openLog(options, events);
      if (events.onWake) await session.listen(true);
      return session;
    },
    async trim({ olderThanHours, stepRows }) {
      const session = await openLog(options, { onLost: () => undefined });
      try {
        return await session.trim(olderThanHours, stepRows);
      } finally {
        session.close();
      }
    },
  };
}

type SessionEvents = Parameters<ChangeSource['open']>[0];

async function openLog(
  options: PostgresChangeSourceOptions,
  { onWake, onLost }: SessionEvents,
): Promise<PostgresChangeSession> {
  const { url, connectMs } = options;
  // Until the session is open, failures are reported by rejecting instead of through `onLost`.
  const opened: { session?: PostgresChangeSession } = {};
  const handleLoss = (): void => {
    if (opened.session?.end()) onLost();
  };
  const sessionOptions = { url, name: quietFeedName, connectMs, settings };
  const client = await openSession(sessionOptions, (next) => {
    next.on('error', handleLoss);
    next.on('end', handleLoss);
    if (onWake) next.on('notification', ({ payload }) => onWake(decodeNotices(payload)));
  }).catch((error: unknown) => {
    throw toReplicaError(error);
  });
  opened.session = new PostgresChangeSession(client, options);
  return opened.session;
}

class PostgresChangeSession implements ChangeSession {
  readonly #client: pg.Client;
  readonly #options: PostgresChangeSourceOptions;
  #open = true;
  /** Settles when the most recently queued statement has finished. */
  #lastQuery: Promise<unknown> = Promise.resolve();

  constructor(client: pg.Client, options: PostgresChangeSourceOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** Marks the session as ended and returns whether it was open. */
  end(): boolean {
    const wasOpen = this.#open;
    this.#open = false;
    return wasOpen;
  }

  /**
   * Call it before the first read, so that every change is either in that read or triggers a notification. Writers
   * detect listeners by `application_name`.
   */
  async listen(isEnabled: boolean): Promise<void> {
    const listen = isEnabled ? 'listen' : 'unlisten';
    const name = isEnabled ? feedName : quietFeedName;
    const sql = `${listen} quorate_changes; set application_name = '${name}'`;
    await this.#runWithTimeout(() => this.#client.query(sql), this.#options.queryTimeoutMs);
  }

  async head(): Promise<ChangePosition> {
    const [row] = await this.#run(sql.headOfChanges, []);
    return positionOfHead(row);
  }

  async since(ageMs: number): Promise<LogStart> {
    const [row] = await this.#run(sql.changesSince, [ageMs]);
    const first = row?.[4];
    const head = positionOfHead(row);
    return {
      position: typeof first === 'string' ? { ...head, seen: `${first}:${first}:` } : head,
      isComplete: row?.[5] === true,
    };
  }

  async read(position: ChangePosition, filter: ChangeFilter): Promise<ChangePage> {
    const rows = await this.#fetchPage(position, filter);
    const [head] = rows;
    const { seen: now, incarnation } = positionOfHead(head);
    const reason = detectGap(position, head);
    if (reason) return { kind: 'gap', reason, position: { incarnation, seen: now } };
    const until = position.window?.until ?? filter.until ?? now;
    const found = Number(head?.[4] ?? 0);
    const logged = found > 0 ? rows.map((row) => row.slice(5)) : [];
    const more = found > logged.length || found >= pageRows;
    const last = logged.at(-1);
    const { wanted } = filter;
    return {
      kind: 'page',
      // Filter before decoding: most rows of a busy log are not wanted.
      changes: (wanted ? logged.filter((row) => wanted(parseChangedKey(row))) : logged).map((row) =>
        withRemovedTerms(parseChange(row, position, until), row[8]),
      ),
      more,
      position: more && last ? positionAfter(last, position, until) : { incarnation, seen: until },
    };
  }

  recent(queries: readonly RecentQuery[], roomBytes?: number): Promise<readonly RecentChanges[]> {
    return recentChanges(queries, (statement, values) => this.#run(statement, values), roomBytes);
  }

  scan(query: ScanQuery): Promise<ScanStep> {
    return scanLog({ run: this.#run.bind(this), pageRows, pageBytes }, query);
  }

  replaced(keyspace: StoredKeyspace, seqs: readonly number[]): Promise<readonly ReplacedCell[]> {
    return readReplacedCells({ run: this.#run.bind(this), pageRows, pageBytes }, keyspace, seqs);
  }

  async trim(olderThanHours: number, stepRows: number): Promise<number> {
    // A generic plan would assume that each step deletes a tenth of the log.
    await this.#run(sql.resetPlanCacheMode, []);
    const [locked] = await this.#run(sql.lockTrimming, []);
    if (locked?.[0] !== true) return 0;
    let total = 0;
    for (let deleted = stepRows; deleted >= stepRows; total += deleted) {
      const [row] = await this.#run(sql.trimChanges, [olderThanHours, stepRows], 30_000);
      deleted = Number(row?.[0]);
    }
    return total;
  }

  close(): void {
    this.#open = false;
    // Send the Terminate message to keep the server's log quiet. `client.end()` would wait for a response.
    const stream = streamOf(this.#client);
    if (stream.writable) stream.end(Buffer.from([0x58, 0, 0, 0, 4]), () => stream.destroy());
    else stream.destroy();
  }

  #fetchPage(position: ChangePosition, filter: ChangeFilter): Promise<readonly Row[]> {
    const keys = [rangeBounds(filter.ranges), ...keyFilterColumns(filter.keyFilter)];
    const common = [...keys, pageRows, pageBytes];
    const { seen, window } = position;
    if (window) return this.#run(sql.nextPage, [...common, seen, window.until, window.seq]);
    const { from, running } = unseenTransactions(seen);
    if (filter.until === undefined) return this.#run(sql.firstPage, [...common, from, running]);
    return this.#run(sql.firstPageUntil, [...common, from, running, filter.until]);
  }

  /**
   * Runs statements one at a time, since many subscriptions share the session. Each timeout starts when its statement
   * is sent, so a long queue is not mistaken for a frozen server.
   */
  async #run(
    statement: Statement,
    values: readonly unknown[],
    timeoutMs = this.#options.queryTimeoutMs,
  ): Promise<readonly Row[]> {
    const config: pg.QueryArrayConfig = { ...statement, rowMode: 'array', values: [...values] };
    const query = () => this.#client.query<unknown[]>(config);
    const result = this.#lastQuery.then(() => this.#runWithTimeout(query, timeoutMs));
    this.#lastQuery = result.catch(() => undefined);
    return (await result).rows;
  }

  async #runWithTimeout<T>(work: () => Promise<T>, timeoutMs: number): Promise<T> {
    const timeout = { hasFired: false };
    const cancel = this.#options.clock.after(timeoutMs, () => {
      timeout.hasFired = true;
      this.#open = false;
      destroySession(this.#client); // A frozen server would never complete a clean close.
    });
    try {
      return await work();
    } catch (error) {
      throw timeout.hasFired
        ? new ReplicaError('TIMEOUT', `change log query timed out after ${timeoutMs} ms`, false)
        : toReplicaError(error);
    } finally {
      cancel();
    }
  }
}
