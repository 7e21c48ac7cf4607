import type { Random } from '../../../../src/base/runtime/random.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import { memberOf, type Index, type Query, type Row } from '../../checkers/indexes/filter.ts';
import {
  writesIn,
  type Change,
  type IndexHistory,
  type Scan,
  type Write,
} from '../../checkers/indexes/history.ts';
import { checkAtRest, fullPageSize } from '../../checkers/indexes/indexes.ts';
import { KeyModel, WriteLog } from '../../checkers/indexes/key-model.ts';
import { joining, pick, randomDocument, randomEdits, randomQuery } from './data.ts';
import { Failure, faultCodes, type Driver, type WriteRequest } from './driver.ts';

/** An indexed keyspace and its history. */
export interface Space extends IndexHistory {
  /** Only the first two are ever deleted. In a MERGE keyspace, only the first expires. */
  readonly keys: readonly string[];
  /** Whether every write must be LINEARIZABLE. */
  readonly hasLeader: boolean;
  /** The indexes to query, including those that are being created or have been dropped. */
  readonly indexes: Index[];
  /** The indexes that certainly exist. */
  readonly existing: Set<Index>;
}

/** A query together with everything else that decides whether a gateway has its pages in the cache. */
export type View = Pick<Scan, 'query' | 'level' | 'pageSize' | 'reverse'>;

const sessionLevels = ['READ_YOUR_WRITES', 'SESSION', 'CAUSAL'] as const;
const maxAttempts = 4;

/** Writes to one keyspace, queries its indexes, and records both. */
export class IndexClient {
  readonly #driver: Driver;
  readonly #space: Space;
  readonly #random: Random;
  readonly #session: string;
  #token: string | undefined;

  constructor(driver: Driver, space: Space, random: Random) {
    this.#driver = driver;
    this.#space = space;
    this.#random = random;
    this.#session = random.uuid();
  }

  /** Changes a key, through a session or by concurrent writes, and immediately looks for it. */
  async step(): Promise<void> {
    const key = this.#pick(this.#space.keys);
    const index = this.#pick(this.#space.indexes);
    const level = this.#chance(0.2) ? this.#pick(sessionLevels) : undefined;
    const members = index.fields.map(memberOf);
    if (level) await this.write(key, level, this.#pick(members));
    else await this.writeConcurrently(key, members);
    await this.lookFor(key, index, level);
    if (this.#chance(0.6))
      await this.#record(
        randomQuery(this.#random, this.#pick(this.#space.indexes)),
        this.#readLevel(),
      );
  }

  /** Sends overlapping writes, each to a different member if the keyspace merges. */
  async writeConcurrently(key: string, members: readonly string[]): Promise<void> {
    const share = this.#space.conflicts === 'MERGE' ? 0.85 : 0.45;
    const chosen = members.filter(() => this.#chance(share));
    await Promise.all(chosen.map((member) => this.write(key, this.#writeLevel(), member)));
  }

  /** Runs a query for a value that the key may have now. */
  async lookFor(key: string, index: Index, level: LevelName = 'QUORUM'): Promise<void> {
    const now = this.#driver.tick();
    const log = new WriteLog({ ...this.#space, scans: [] });
    const model = new KeyModel(log, key, { start: now, end: now, session: this.#sessionAt(level) });
    const target = this.#pick([...(model.states(index) ?? [])].flat());
    await this.#record(randomQuery(this.#random, index, target), level);
  }

  /** Writes a key, and retries with its idempotency key while the outcome is unknown. `member` applies to MERGE. */
  async write(key: string, preferred: LevelName, member: string): Promise<void> {
    if (!this.#driver.admit()) return;
    const level = this.#space.hasLeader ? 'LINEARIZABLE' : preferred;
    const id = this.#driver.newId();
    const start = this.#driver.tick();
    const change = this.#randomChange(key, id, member);
    const basis = await this.#basisOf({ key, level, change });
    if (!basis) return;
    const { replaces, seen, ...options } = basis;
    const mayExpire = this.#space.conflicts !== 'MERGE' || key === this.#space.keys[0];
    const ttlSeconds = change.kind !== 'delete' && mayExpire && this.#chance(0.1) ? 1 : undefined;
    const common = { key, change, level, ttlSeconds };
    const write: Write = {
      ...{ ...common, id, session: this.#sessionAt(level), replaces, seen },
      ...{ start, end: Infinity, status: 'unknown' },
    };
    this.#space.writes.push(write);
    const idempotencyKey = this.#chance(0.85) ? this.#random.uuid() : undefined;
    await this.#send(write, { ...this.#request(level), ...common, ...options, idempotencyKey });
  }

  /** Writes a new key with only a team. Unlike `write`, it leaves nothing to chance. */
  async create(key: string, preferred: LevelName, team: string): Promise<void> {
    const level = this.#space.hasLeader ? 'LINEARIZABLE' : preferred;
    const id = this.#driver.newId();
    const merges = this.#space.conflicts === 'MERGE';
    const change = joining(team, id, merges);
    const write: Write = {
      ...{ key, change, level, id, session: this.#sessionAt(level), replaces: merges, seen: [] },
      ...{ start: this.#driver.tick(), end: Infinity, status: 'unknown' },
    };
    this.#space.writes.push(write);
    await this.#send(write, { ...this.#request(level), key, change });
  }

  /** Reads and records a view. Returns undefined once the run is over. */
  async read(view: View): Promise<Scan | undefined> {
    if (!this.#driver.admit()) return undefined;
    const scan = await this.#scan(view);
    this.#space.scans.push(scan);
    return scan;
  }

  /**
   * Compares each view with a filter over every key. Call once the cluster is at rest. Default: a scan of each index at
   * each level.
   */
  async compareAtRest(views: Iterable<View> = this.#viewsOfIndexes()): Promise<readonly string[]> {
    const rows = await this.readAll();
    if (rows instanceof Failure) return [`after the faults ended, ${rows.message}`];
    const violations: string[] = [];
    for (const view of views)
      violations.push(...checkAtRest(this.#space, await this.#scan(view), rows));
    return violations;
  }

  /** Reads every key from all replicas. */
  async readAll(): Promise<readonly Row[] | Failure> {
    const rows: Row[] = [];
    for (const key of this.#space.keys) {
      const result = await this.#retry(() => this.#driver.get({ ...this.#request('ALL'), key }));
      if (result instanceof Failure)
        return new Failure(result.code, true, `${key}: ${result.message}`);
      rows.push({ key, values: result.values });
    }
    return rows;
  }

  *#viewsOfIndexes(): Generator<View> {
    for (const index of this.#space.existing)
      for (const level of ['ONE', 'QUORUM', 'ALL', ...sessionLevels] as const) {
        const isFull = level === 'ONE' || level === 'QUORUM';
        const query = isFull ? { index, equal: [] } : randomQuery(this.#random, index);
        yield this.#withRandomPages(query, level);
      }
  }

  #randomChange(key: string, id: number, member: string): Change {
    const { conflicts, keys } = this.#space;
    if (keys.indexOf(key) < 2 && this.#chance(0.25)) return { kind: 'delete' };
    return conflicts === 'MERGE'
      ? { kind: 'update', edits: randomEdits(this.#random, id, member) }
      : { kind: 'put', document: randomDocument(this.#random, id) };
  }

  /** Decides which versions a write replaces, and reads them if it needs a context. Undefined if that read fails. */
  async #basisOf({ key, level, change }: Pick<Write, 'key' | 'level' | 'change'>) {
    const session = this.#sessionAt(level);
    if (change.kind === 'update') {
      const own = this.#space.writes.filter((w) => session && w.session === session);
      const seen = own.filter((w) => w.key === key && w.status === 'ok').map(({ id }) => id);
      return { replaces: change.edits.some(({ kind }) => kind !== 'increment'), seen };
    }
    if (level === 'LINEARIZABLE') return { replaces: true, seen: [] };
    if (!session && this.#chance(0.5)) {
      const overwrite = change.kind === 'put' && this.#chance(0.7);
      return { replaces: overwrite || change.kind === 'delete', seen: [], overwrite };
    }
    const read = await this.#driver.get({ ...this.#request(level), key });
    if (read instanceof Failure) return this.#explain(`get of ${key}`, read);
    if (session) this.#token = read.session;
    return { replaces: true, seen: writesIn(read.values), context: read.context };
  }

  async #send(write: Write, request: WriteRequest): Promise<void> {
    for (let attempt = 0; attempt < (request.idempotencyKey ? maxAttempts : 1); attempt += 1) {
      const result = await this.#driver.write(request);
      if (!(result instanceof Failure)) {
        if (write.session) this.#token = result.session;
        return void Object.assign(write, { status: 'ok', end: this.#driver.tick() });
      }
      this.#explain(`write ${write.id} of ${write.key}`, result);
      // A retry that certainly failed does not settle the earlier attempt.
      if (result.isCertain && attempt === 0) return void (write.status = 'fail');
      await this.#driver.sleep(50);
    }
  }

  async #record(query: Query, level: LevelName): Promise<void> {
    await this.read(this.#withRandomPages(query, level));
  }

  #withRandomPages(query: Query, level: LevelName): View {
    const pageSize = this.#pick([1, 2, 3, 8, fullPageSize]);
    return { query, level, pageSize, reverse: this.#chance(0.4) };
  }

  async #scan({ query, level, pageSize, reverse }: View): Promise<Scan> {
    const keys = this.#space.keys.toSorted();
    const session = this.#sessionAt(level);
    const scan: Scan = { query, level, session, pageSize, reverse, pages: [], isComplete: false };
    let cursor: string | undefined;
    while (!scan.isComplete) {
      const page = reverse
        ? { last: pageSize, ...(cursor && { before: cursor }) }
        : { first: pageSize, ...(cursor && { after: cursor }) };
      let start = 0;
      const result = await this.#retry(async () => {
        const isKnown = this.#space.existing.has(query.index);
        start = this.#driver.tick();
        const response = await this.#driver.find({ ...this.#request(level), query, keys, page });
        const mustExist = isKnown && this.#space.existing.has(query.index);
        if (response instanceof Failure && (mustExist || response.code !== 'BAD_USER_INPUT'))
          this.#explain(`find by ${query.index.name}`, response);
        return response;
      });
      if (result instanceof Failure) return { ...scan, failure: result.code };
      if (session) this.#token = result.session;
      const rows = reverse ? result.rows.toReversed() : result.rows;
      scan.pages.push({ start, end: this.#driver.tick(), rows, isValidated: result.isValidated });
      cursor = result.next;
      scan.isComplete = cursor === undefined;
    }
    return scan;
  }

  async #retry<T>(send: () => Promise<T | Failure>): Promise<T | Failure> {
    const result = await send();
    if (!(result instanceof Failure)) return result;
    await this.#driver.sleep(50);
    return send();
  }

  #explain(subject: string, { code, message }: Failure): undefined {
    if (faultCodes.includes(code)) return;
    this.#driver.report(
      `${this.#space.keyspace}: ${subject} failed in a way that no fault explains: ${code}: ${message}`,
    );
  }

  #request(level: LevelName) {
    const session = this.#sessionAt(level) && this.#token;
    return { keyspace: this.#space.keyspace, level, session };
  }

  #sessionAt(level: LevelName): string | undefined {
    return sessionLevels.some((name) => name === level) ? this.#session : undefined;
  }

  #writeLevel(): LevelName {
    if (this.#chance(0.08)) return 'ONE';
    const hasConsensus = this.#space.conflicts !== 'LAST_WRITE_WINS';
    return hasConsensus && this.#chance(0.15) ? 'LINEARIZABLE' : 'QUORUM';
  }

  #readLevel(): LevelName {
    return this.#pick(['ONE', 'QUORUM', 'QUORUM', 'QUORUM', 'QUORUM', 'SESSION'] as const);
  }

  #pick<T>(items: readonly T[]): T {
    return pick(this.#random, items);
  }

  #chance(share: number): boolean {
    return this.#random.next() < share;
  }
}
