import type { Cell } from '../../../replication/causality/cell.ts';
import type {
  Change,
  ChangeFilter,
  ChangePosition,
  ChangeSession,
} from '../../../replication/replica/change-source.ts';
import { KeyBloomFilter } from '../../../replication/replica/key-bloom-filter.ts';
import { lookbackMs, findStart, warmUp, type LogContext } from './warm-up.ts';
import { newestTimeUs } from '../dedup/newest.ts';
import type { FeedMemory, Holding } from '../feed-memory.ts';
import type { Selector } from '../selector.ts';

/** Reads one replica's log from a subscription's resume point to the position where it joined the tail. The caller must `close` it. */
export class LogReader {
  readonly replica: string;
  readonly #session: ChangeSession;
  readonly #filter: ChangeFilter;
  readonly #target: ChangePosition;
  readonly #holding: Holding | undefined;
  /** The position after the page. */
  #position: ChangePosition;
  /** The position after the last change that was consumed. */
  #consumed: ChangePosition;
  #page: Change[] = [];
  #rowsLeft: number;
  /** The reason, if part of the log is missing. The reader then skips to the target. */
  gap: string | undefined;

  constructor(args: {
    replica: string;
    session: ChangeSession;
    selector: Selector;
    from: ChangePosition;
    to: ChangePosition;
    memory?: FeedMemory | undefined;
    maxRows?: number | undefined;
  }) {
    this.#rowsLeft = args.maxRows ?? Infinity;
    this.replica = args.replica;
    this.#session = args.session;
    this.#filter = filterOf(args.selector);
    this.#position = args.from;
    this.#consumed = args.from;
    this.#target = args.to;
    this.#holding = args.memory?.open(() => this.#shortenPage(), { isCache: true });
  }

  /** Returns the next change without consuming it, or undefined at the end. */
  async peek(): Promise<Change | undefined> {
    while (this.#page.length === 0 && !this.#isDone()) {
      const page = await this.#session.read(this.#position, {
        ...this.#filter,
        until: this.#target.seen,
      });
      if (page.kind === 'gap') {
        this.gap = page.reason;
        this.#position = this.#target;
        break;
      }
      if (page.changes.length > this.#rowsLeft) {
        this.gap = 'backlog';
        break;
      }
      this.#page = [...page.changes];
      this.#position = page.position;
      this.#holding?.add(cellsOf(this.#page));
    }
    return this.#page[0];
  }

  /** Consumes the change that `peek` returned. */
  shift(change: Change): void {
    this.#consumed = change.position;
    this.#rowsLeft--;
    if (this.#page.length === 0) this.#position = change.position;
    else this.#holding?.remove(cellsOf(this.#page.splice(0, 1)));
  }

  close(): void {
    this.#holding?.close();
  }

  /** Frees most of the page, which is read again when it is needed. */
  #shortenPage(): void {
    this.#holding?.remove(cellsOf(this.#page.splice(Math.floor(this.#page.length / 4))));
    this.#position = this.#page.at(-1)?.position ?? this.#consumed;
  }

  #isDone(): boolean {
    if (this.gap !== undefined) return true;
    const { window, seen, incarnation } = this.#position;
    // Equal snapshots from different incarnations are unrelated. Read anyway, so that the replica reports the gap.
    return (
      window === undefined && seen === this.#target.seen && incarnation === this.#target.incarnation
    );
  }
}

function cellsOf(changes: readonly Change[]): readonly Cell[] {
  return changes.map(({ cell }) => cell);
}

function filterOf(selector: Selector): ChangeFilter {
  const { keys } = selector;
  if (!keys) return { ranges: [selector] };
  const listed = new Set<string>();
  const filter = new KeyBloomFilter(() => listed);
  for (const key of keys) {
    listed.add(key);
    filter.add(key);
  }
  const keyFilter = { keyspaces: [selector], bloomFilter: filter.bytes };
  return { ranges: [], keyFilter, wanted: ({ key }) => listed.has(key) };
}

/** Opens a reader from the resume point to the tail, after the replica's warm-up. */
export async function openLog(context: LogContext): Promise<LogReader> {
  const { replica, progress, session, selector, limits, memory } = context;
  const { resumePoint, target: to } = progress;
  if (!to) throw new Error(`subscription has not joined the tail of replica "${replica}"`);
  if (!progress.isWarmedUp) await warmUp(context);
  const { position: from, isComplete } = await findStart(context);
  // A live query reads the rows of its whole keyspace, and sends few of them.
  const maxRows = selector.selections && limits.maxCatchUpRows;
  const reader = new LogReader({ replica, session, selector, from, to, memory, maxRows });
  const isTooOld = 'sinceMs' in resumePoint && lookbackMs(context) > limits.retentionMs;
  if (isTooOld || !isComplete) reader.gap = 'trimmed';
  return reader;
}

/**
 * Merges several logs by write time, keeping each log's order, so that a change follows the one it replaced even across
 * logs. Stops when `onChange` returns false. A log that fails is reported to `onError` and skipped.
 */
export async function mergeLogs(
  readers: readonly LogReader[],
  onChange: (replica: string, change: Change) => Promise<boolean>,
  onError: (replica: string, error: unknown) => void,
): Promise<void> {
  let remaining = [...readers];
  while (remaining.length > 0) {
    let oldest: { reader: LogReader; change: Change; timeUs: number } | undefined;
    for (const reader of [...remaining]) {
      const change = await reader.peek().catch((error: unknown) => onError(reader.replica, error));
      if (!change) remaining = remaining.filter((other) => other !== reader);
      else if (!oldest || newestTimeUs(change.cell) < oldest.timeUs)
        oldest = { reader, change, timeUs: newestTimeUs(change.cell) };
    }
    if (!oldest) return;
    oldest.reader.shift(oldest.change);
    if (!(await onChange(oldest.reader.replica, oldest.change))) return;
  }
}
