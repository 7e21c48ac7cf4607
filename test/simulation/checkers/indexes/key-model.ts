import { memberOf, type Document, type Index, type Scalar } from './filter.ts';
import {
  isLocalScan,
  isMajorityWrite,
  writesIn,
  type Edit,
  type IndexHistory,
  type Interval,
  type Write,
} from './history.ts';

/** The writes of a history by key, and when each was first known to be on a majority. */
export class WriteLog {
  readonly history: IndexHistory;
  readonly byKey: ReadonlyMap<string, readonly Write[]>;
  readonly #onMajorityAt = new Map<number, number>();

  constructor(history: IndexHistory) {
    this.history = history;
    const effective = history.writes.filter(({ status }) => status !== 'fail');
    this.byKey = Map.groupBy(effective, ({ key }) => key);
    for (const { id, end } of effective.filter(isMajorityWrite)) this.#onMajorityAt.set(id, end);
    // Above ONE, a page is written back to its quorum before it is returned.
    const pages = history.scans.flatMap((scan) =>
      scan.level === 'ONE' || isLocalScan(history, scan) ? [] : scan.pages,
    );
    for (const { rows, end } of pages)
      for (const id of writesIn(rows.flatMap(({ values }) => values)))
        this.#onMajorityAt.set(id, Math.min(end, this.onMajorityAt(id)));
  }

  onMajorityAt(id: number): number {
    return this.#onMajorityAt.get(id) ?? Infinity;
  }
}

export interface Reader extends Interval {
  readonly session?: string | undefined;
  /**
   * Whether writes that an earlier page returned must be seen too. That holds for the value of a key, but an index need
   * only list the key for acknowledged writes.
   */
  readonly isMonotonic?: boolean;
  /** Whether it reads only one region's majority. It must then see only its session's writes, and those at ALL. */
  readonly isLocal?: boolean;
}

/** The live values of a key at one moment. */
export type State = readonly Document[];

/**
 * What a majority read of one key may return during an interval, judging only by what clients sent and received. It errs
 * toward allowing a state, so it can miss a violation but not invent one.
 */
export class KeyModel {
  /** The writes that the read may see. */
  readonly possible: readonly Write[];
  /** The writes that it must see, unless they were replaced. */
  readonly required: readonly Write[];
  readonly #log: WriteLog;
  readonly #reader: Reader;

  constructor(log: WriteLog, key: string, reader: Reader) {
    this.#log = log;
    this.#reader = reader;
    this.possible = (log.byKey.get(key) ?? []).filter(({ start }) => start < reader.end);
    this.required = this.possible.filter((write) => this.#isRequired(write));
  }

  /** Returns the possible states, in the members that the index covers. Undefined if they cannot be determined. */
  states(index: Index): readonly State[] | undefined {
    if (this.#log.history.conflicts === 'MERGE') return this.#mergedStates(index);
    const survivors = this.survivors().flatMap(documentOf);
    const states = this.#unreplaced(this.possible).flatMap((write) => [
      [...survivors, ...documentOf(write)],
      ...(this.#mayBeExpired(write) ? [survivors] : []),
    ]);
    return this.required.length > 0 ? states : [...states, []];
  }

  /** Returns the writes whose marks the read must show. */
  survivors(): readonly Write[] {
    const { conflicts } = this.#log.history;
    if (conflicts === 'LAST_WRITE_WINS') return [];
    const merges = conflicts === 'MERGE';
    if (merges && this.possible.some(({ ttlSeconds }) => ttlSeconds)) return [];
    const erasers = this.possible.filter((write) => (merges ? isDeletion(write) : write.replaces));
    return this.required.filter(
      (write) =>
        !isDeletion(write) &&
        !this.#mayBeExpired(write) &&
        erasers.every((other) => other === write || other.end < write.start),
    );
  }

  /** Returns the writes whose marks the read may show. */
  allowed(): readonly Write[] {
    if (this.#log.history.conflicts === 'MERGE') return this.#unreplaced(this.possible, isDeletion);
    const { skewMs } = this.#log.history;
    return this.#unreplaced(this.possible).filter(
      ({ end, ttlSeconds = Infinity }) =>
        this.#reader.start < end + ttlSeconds * 1e9 + skewMs * 1e6,
    );
  }

  #isRequired(write: Write): boolean {
    const { start, end, session, isMonotonic, isLocal } = this.#reader;
    if (isMonotonic && !isLocal && this.#log.onMajorityAt(write.id) < start) return true;
    if (write.end > start) return false;
    if (isLocal ? write.level === 'ALL' : isMajorityWrite(write)) return true;
    const { diskLosses } = this.#log.history;
    const mayBeLost = diskLosses.some((loss) => write.start < loss.end && loss.start < end);
    return session !== undefined && write.session === session && !mayBeLost;
  }

  #mayBeExpired({ start, ttlSeconds = Infinity }: Write): boolean {
    return this.#reader.end > start + ttlSeconds * 1e9 - this.#log.history.skewMs * 1e6;
  }

  /** Removes the writes that a required one among them has certainly replaced. */
  #unreplaced(writes: readonly Write[], canReplace = (_: Write) => true): readonly Write[] {
    const among = new Set(writes);
    const replacing = this.required.filter((w) => w.replaces && among.has(w) && canReplace(w));
    const seen = new Set(replacing.flatMap((write) => write.seen));
    const lastRead = Math.max(0, ...replacing.filter(isMajorityWrite).map(({ start }) => start));
    return writes.filter(({ id }) => !seen.has(id) && this.#log.onMajorityAt(id) > lastRead);
  }

  /** Treats the members as independent, so it includes combinations that no subset of the writes gives. */
  #mergedStates({ fields }: Index): readonly State[] | undefined {
    // An expiry applies to the whole document, and later writes inherit it.
    if (this.possible.some(({ ttlSeconds }) => ttlSeconds)) return undefined;
    let documents: Document[] = [{}];
    for (const member of fields.map(memberOf)) {
      const values = this.#valuesOf(member);
      documents = documents.flatMap((base) =>
        values.map((value) => ({ ...base, [member]: value })),
      );
    }
    const mayBeAbsent =
      this.required.length === 0 || this.#unreplaced(this.possible).some(isDeletion);
    return [...documents.map((document) => [document]), ...(mayBeAbsent ? [[]] : [])];
  }

  #valuesOf(member: string): readonly Document[string][] {
    const isOwn = (edit: Edit): boolean => edit.member === member;
    const edits = this.possible.flatMap(editsOf).filter(isOwn);
    if (edits.every(({ kind }) => kind === 'set'))
      return this.#lastEdits(isOwn).map((e) => e?.value);
    if (edits.every(({ kind }) => kind === 'increment')) {
      const count = (writes: readonly Write[]) => writes.flatMap(editsOf).filter(isOwn).length;
      const [min, max] = [count(this.survivors()), count(this.allowed())];
      return Array.from({ length: max - min + 1 }, (_, extra) => min + extra || undefined);
    }
    let lists: Scalar[][] = [[]];
    for (const element of new Set(edits.map(({ value }) => value))) {
      const last = this.#lastEdits((edit) => isOwn(edit) && edit.value === element);
      const choices = [...new Set(last.map((edit) => edit?.kind === 'add'))];
      lists = lists.flatMap((list) => choices.map((isIn) => (isIn ? [...list, element] : list)));
    }
    return lists;
  }

  /** Returns the selected edits that may be the last one. Undefined stands for none, or for a deletion. */
  #lastEdits(isSelected: (edit: Edit) => boolean): readonly (Edit | undefined)[] {
    const isRelevant = (write: Write) => isDeletion(write) || editsOf(write).some(isSelected);
    const writes = this.#unreplaced(this.possible.filter(isRelevant));
    const last = writes.map((write) => editsOf(write).find(isSelected));
    return this.required.some(isRelevant) ? last : [...last, undefined];
  }
}

const isDeletion = ({ change }: Write): boolean => change.kind === 'delete';
const documentOf = ({ change }: Write): State => (change.kind === 'put' ? [change.document] : []);
const editsOf = ({ change }: Write): readonly Edit[] =>
  change.kind === 'update' ? change.edits : [];
