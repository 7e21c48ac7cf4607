import {
  type Change,
  type ChangePage,
  type ChangePosition,
  type ChangeSession,
  type ChangeFilter,
  type ChangeSource,
  type KeyRange,
  type LogStart,
  type RecentQuery,
  type RecentChanges,
  type KeyFilter,
} from '../../../src/replication/replica/change-source.ts';
import { compareKeys } from '../../../src/replication/placement/key-order.ts';
import { tokenOf } from '../../../src/replication/placement/token.ts';
import type { CellRef } from '../../../src/replication/replica/cell-ref.ts';
import { mayContain } from '../../../src/replication/replica/key-bloom-filter.ts';
import { ReplicaError } from '../../../src/replication/replica/replica.ts';
import type { PollRequest, PollResult } from '../../../src/replication/replica/change-poller.ts';
import type {
  ReplacedCell,
  ScanQuery,
  ScanStep,
} from '../../../src/replication/replica/undo-log.ts';
import { noticeOf } from '../../../src/replication/replica/write-notice.ts';
import { toPollResult } from '../../support/memory-replica/memory-rows.ts';
import type { Link } from './link.ts';
import type { Process } from './process.ts';
import type { Server } from './server.ts';
import { endOf, firstUnseen, isIn, type LoggedRow } from './transaction-log.ts';

/** Small pages force reads to resume in the middle of a window. */
const pageRows = 3;
const scanRows = 20;
const timeoutMs = 400;

/**
 * Returns a memory replica's change log over the simulated network. A timeout or a server restart ends the session.
 * Reads mirror `src/replication/replica/postgres/statements/change-statements.ts`.
 */
export function changeSource(process: Process, server: Server, link: Link): ChangeSource {
  return {
    id: server.id,
    async open({ onWake, onLost }) {
      const session = new MemoryChangeSession({ process, server, link, onLost });
      await session.head();
      if (onWake)
        server.onLogged((refs) => {
          if (session.isWoken) process.clock.after(5, () => onWake(refs.map(noticeOf)));
        });
      return session;
    },
    trim({ olderThanHours }) {
      const deadlineMs = process.clock.monotonicMs() + timeoutMs;
      const trim = (): number => server.log.trim(nowOf(process) - olderThanHours * 3_600_000);
      return link.ask('trim', deadlineMs, trim);
    },
  };
}

/** Mirrors the statement `pollChanges`. */
export function pollLog(
  { replica: { incarnation, termsOf }, log }: Server,
  request: PollRequest,
): PollResult {
  const { after } = request;
  const continues =
    after?.incarnation === incarnation &&
    endOf(after.seen) <= log.nextId &&
    log.trimmed <= firstUnseen(after.seen);
  const unseen = continues ? log.rows.filter(({ xid }) => !isIn(after.seen, xid)) : undefined;
  return toPollResult(unseen, { incarnation, seen: log.snapshot() }, request, termsOf);
}

interface SessionDeps {
  readonly process: Process;
  readonly server: Server;
  readonly link: Link;
  readonly onLost: () => void;
}

class MemoryChangeSession implements ChangeSession {
  readonly #deps: SessionDeps;
  readonly #boot: number;
  #open = true;
  isWoken = true;

  constructor(deps: SessionDeps) {
    this.#deps = deps;
    this.#boot = deps.server.boot;
  }

  head(): Promise<ChangePosition> {
    return this.#request(() => this.#now());
  }

  read(position: ChangePosition, args: ChangeFilter): Promise<ChangePage> {
    return this.#request(() => {
      const now = this.#now();
      const { log } = this.#deps.server;
      if (now.incarnation !== position.incarnation || endOf(position.seen) > log.nextId)
        return { kind: 'gap', reason: 'incarnation', position: now };
      if (log.trimmed > firstUnseen(position.seen))
        return { kind: 'gap', reason: 'trimmed', position: now };
      const until = position.window?.until ?? args.until ?? now.seen;
      const after = position.window?.seq ?? -1;
      const rows = log.rows.filter(
        ({ ref, xid, seq }) =>
          !isIn(position.seen, xid) &&
          isIn(until, xid) &&
          seq > after &&
          (args.ranges.some((range) => isWithin(range, ref)) || matchesFilter(args.keyFilter, ref)),
      );
      const logged = rows.slice(0, pageRows).map((row): Change => {
        const { ref, cell, seq, expired, isLock, removedTerms } = row;
        const at = { incarnation: now.incarnation, seen: position.seen, window: { until, seq } };
        return {
          ...ref,
          cell,
          position: at,
          ...(expired && { expired }),
          ...(isLock && { isLock }),
          ...(removedTerms && { removedTerms }),
        };
      });
      const changes = logged.filter((change) => args.wanted?.(change) ?? true);
      const more = rows.length > pageRows;
      const last = logged.at(-1)?.position;
      const end = { incarnation: now.incarnation, seen: until };
      return { kind: 'page', changes, more, position: more && last ? last : end };
    });
  }

  recent(options: readonly RecentQuery[]): Promise<readonly RecentChanges[]> {
    return this.#request(() => options.map((item) => this.#recentOf(item)));
  }

  #recentOf({ position, range, ageMs }: RecentQuery): RecentChanges {
    const { seen, window } = position;
    const changes = this.#rowsSince(ageMs)
      .filter(
        ({ xid, seq }) =>
          isIn(seen, xid) || (window && seq <= window.seq && isIn(window.until, xid)),
      )
      .filter(({ ref }) => isWithin(range, ref))
      .map(({ ref, cell, expired, isLock }): Change => {
        return { ...ref, cell, position, ...(expired && { expired }), ...(isLock && { isLock }) };
      });
    return { changes, complete: true };
  }

  /** It passes no row that is still uncommitted when it reaches its number, like the statement. */
  scan({ ranges, ageMs, window }: ScanQuery): Promise<ScanStep> {
    return this.#request(() => {
      const { server, process } = this.#deps;
      const { log, replica } = server;
      const last = window?.last ?? log.rows.at(-1)?.seq ?? -1;
      const after = window?.after ?? (this.#rowsSince(ageMs)[0]?.seq ?? last + 1) - 1;
      const found = log.rows.filter(
        ({ ref, seq, expired }) =>
          seq > after && seq <= last && !expired && ranges.some((range) => isWithin(range, ref)),
      );
      const rows = found.slice(0, scanRows);
      const { incarnation } = replica;
      const lostMs = Math.max(log.restartedMs, log.trimmedMs);
      return {
        rows: rows.map(({ ref, seq, cell, isLock = false }) => ({ ...ref, seq, cell, isLock })),
        window: { incarnation, after: found.length > scanRows ? rows.at(-1).seq : last, last },
        isComplete:
          lostMs < nowOf(process) - ageMs && incarnation === (window?.incarnation ?? incarnation),
        statusAgeMs: replica.identityStore.latest.statusAgeMs,
      };
    });
  }

  replaced({ tenant, storageName }, seqs: readonly number[]): Promise<readonly ReplacedCell[]> {
    return this.#request(() =>
      this.#deps.server.log.rows
        .filter(({ ref }) => ref.tenant === tenant && ref.storageName === storageName)
        .filter(({ seq }) => seqs.includes(seq))
        .slice(0, scanRows)
        .map(({ seq, ref, replaced }) => ({ seq, key: ref.key, cell: replaced })),
    );
  }

  since(ageMs: number): Promise<LogStart> {
    return this.#request(() => {
      const rows = this.#rowsSince(ageMs);
      const first = Math.min(...rows.map(({ xid }) => xid));
      const now = this.#now();
      const { server, process } = this.#deps;
      return {
        position: rows.length === 0 ? now : { ...now, seen: `${first}:${first}:` },
        isComplete: server.log.restartedMs < nowOf(process) - ageMs,
      };
    });
  }

  async listen(isWoken: boolean): Promise<void> {
    await this.#request(() => (this.isWoken = isWoken));
  }

  close(): void {
    this.#open = false;
  }

  #now(): ChangePosition {
    const { replica, log } = this.#deps.server;
    return { incarnation: replica.incarnation, seen: log.snapshot() };
  }

  #rowsSince(ageMs: number): readonly LoggedRow[] {
    const { server, process } = this.#deps;
    return server.log.rows.filter(({ atMs }) => atMs >= nowOf(process) - ageMs);
  }

  /** Closes the session and returns whether it was open. */
  #lose(): boolean {
    const wasOpen = this.#open;
    this.#open = false;
    return wasOpen;
  }

  /** Sends one request. Any failure ends the session. */
  async #request<T>(answer: () => T): Promise<T> {
    const { link, server, process, onLost } = this.#deps;
    if (!this.#open) throw new ReplicaError('DOWN', 'the session is closed', false);
    try {
      const deadlineMs = process.clock.monotonicMs() + timeoutMs;
      return await link.ask('change log', deadlineMs, () => {
        if (server.boot !== this.#boot)
          throw new ReplicaError('DOWN', 'the session is lost', false);
        return answer();
      });
    } catch (error) {
      // Do not report a session that was closed during the request.
      const isFirst = this.#lose();
      if (isFirst) onLost();
      throw error;
    }
  }
}

/** Returns virtual time, which dates the log rows. */
function nowOf({ clock, originMs }: Process): number {
  return clock.monotonicMs() - originMs;
}

/** Applies the key filter as a replica does, by keyspace and token. Every row here has a token. */
function matchesFilter(
  singles: KeyFilter | undefined,
  { tenant, storageName, key }: CellRef,
): boolean {
  if (!singles || !mayContain(singles.bloomFilter, tokenOf(key))) return false;
  return singles.keyspaces.some(
    (item) => item.tenant === tenant && item.storageName === storageName,
  );
}

function isWithin({ tenant, storageName, from, to }: KeyRange, ref: CellRef): boolean {
  if (ref.tenant !== tenant || ref.storageName !== storageName) return false;
  return compareKeys(ref.key, from) >= 0 && (to === undefined || compareKeys(ref.key, to) < 0);
}
