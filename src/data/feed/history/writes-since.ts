import { isDeepStrictEqual } from 'node:util';
import { badInput } from '../../../base/errors.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import { intentOf } from '../../../replication/causality/cell.ts';
import { keyAfter } from '../../../replication/placement/key-bounds.ts';
import { createTopology, type Topology } from '../../../replication/placement/membership.ts';
import type { ChangeSource, KeyRange } from '../../../replication/replica/change-source.ts';
import { ReplicaError } from '../../../replication/replica/replica.ts';
import type { ScannedRow, ScanWindow } from '../../../replication/replica/undo-log.ts';
import { decodeKeyspaceRecord, keyspaceOf } from '../../metadata/keyspaces/keyspace-record.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { toEntryInTurn } from '../../service/entry.ts';
import { Holders } from '../keyspaces/holders.ts';
import { listedKeys, parseSelector } from '../selector.ts';
import { coverageOf, noFindings, withTopology, type Findings } from './log-coverage.ts';
import { newestVersion } from './past-entries.ts';
import type { LoggedWrite, WritePage, WritesSinceArguments } from './undo-contract.ts';
import type { UndoDeps } from './undo-deps.ts';

/** The state of a scan. */
interface Cursor {
  /** The logs that have not been read to their end, with the rest of each that has been started. */
  readonly logs: readonly Log[];
  readonly findings: Findings;
}

interface Log {
  readonly id: string;
  readonly window?: ScanWindow | undefined;
}

/** A transaction with a version after the time can have others this long before it: its timeout, and clock skew. */
const marginMs = 35_000;
const maxSkewMs = 5_000;
const pageWrites = 2_000;
const pageMs = 1_000;
const maxConcurrentLogs = 3;

/**
 * Lists the writes whose versions are newer than a time, and those of transactions shortly before it. Throws
 * BAD_USER_INPUT. A log that cannot be read is reported on the last page.
 */
export async function readWritesSince(
  deps: UndoDeps,
  keyspace: Keyspace,
  args: WritesSinceArguments,
): Promise<WritePage> {
  const { clock, signer, canServe = () => true } = deps;
  const { timeMs, prefix, keys, after } = args;
  if (timeMs > clock.nowMs() + maxSkewMs) {
    const now = new Date(clock.nowMs()).toISOString();
    throw badInput(`The time is in the future. The cluster's time is ${now}.`, 'time');
  }
  const boundTo = [keyspace.tenant, keyspace.storageName, JSON.stringify([timeMs, prefix, keys])];
  const sources = deps.sources().filter(({ id }) => canServe(id));
  const cursor = after
    ? (JSON.parse(signer.verify('cursor', boundTo, after, 'after')) as Cursor)
    : { logs: sources.map(({ id }) => ({ id })), findings: noFindings };
  const scan = new Scan(deps, keyspace, args, cursor);
  await scan.readPage(sources);
  const { writes, isReplaced } = scan;
  const page = { writes, endCursor: null, unreadReplicas: [], problem: null };
  if (isReplaced)
    return { ...page, problem: `Keyspace "${keyspace.name}" was dropped or replaced since then.` };
  if (scan.cursor.logs.length > 0)
    return { ...page, endCursor: signer.sign('cursor', boundTo, JSON.stringify(scan.cursor)) };
  const { unread, problem = null } = scan.coverage();
  return { ...page, unreadReplicas: unread, problem };
}

/** One page of a scan. It also reads the records of the topology and the keyspace, which say where writes could go. */
class Scan {
  readonly writes: LoggedWrite[] = [];
  cursor: Cursor;
  isReplaced = false;
  readonly #deps: UndoDeps;
  readonly #keyspace: Keyspace;
  readonly #timeMs: number;
  readonly #ranges: readonly KeyRange[];
  readonly #groups: Holders['groups'];
  readonly #topology: Topology;
  readonly #endMs: number;

  constructor(deps: UndoDeps, keyspace: Keyspace, args: WritesSinceArguments, cursor: Cursor) {
    const { tenant, name, storageName } = keyspace;
    const { prefix, keys } = args;
    const selector = parseSelector({ tenant, storageName }, { keyspace: name, prefix, keys });
    const selected = listedKeys(selector)?.map((key) => keyRange(tenant, storageName, key));
    this.#ranges = [
      ...(selected ?? [selector]),
      keyRange('$system', 'topology', 'current'),
      keyRange('$system', 'keyspaces', `${tenant}/${name}`),
    ];
    this.#groups = new Holders(deps, keyspace, selector).groups;
    this.#topology = deps.topology?.() ?? createTopology({ epoch: 1, members: deps.sources() });
    this.#deps = deps;
    this.#keyspace = keyspace;
    this.#timeMs = args.timeMs;
    this.#endMs = deps.clock.monotonicMs() + pageMs;
    this.cursor = cursor;
  }

  async readPage(sources: readonly ChangeSource[]): Promise<void> {
    await forEachLimited(this.cursor.logs, maxConcurrentLogs, async (log) => {
      if (this.#isFull()) return;
      const source = sources.find(({ id }) => id === log.id);
      const rest = source && (await this.#readLog(source, log).catch(giveUp));
      const logs = this.cursor.logs.flatMap((one) => (one === log ? (rest ?? []) : one));
      this.cursor = { ...this.cursor, logs };
    });
  }

  coverage() {
    return coverageOf(this.cursor.findings, {
      sinceMs: this.#timeMs,
      topology: this.#topology,
      groups: this.#groups,
      copies: Math.min(...this.#groups.map(({ length }) => length)),
    });
  }

  #isFull(): boolean {
    const isLate = this.#deps.clock.monotonicMs() > this.#endMs;
    return isLate || this.isReplaced || this.writes.length >= pageWrites;
  }

  /** Returns the rest of the log, if the page is full before its end. */
  async #readLog(source: ChangeSource, { id, window }: Log): Promise<Log | undefined> {
    const { clock } = this.#deps;
    const session = await source.open({ onLost: () => undefined });
    try {
      for (let rest = window; ;) {
        const ageMs = clock.nowMs() - this.#timeMs + marginMs;
        const step = await session.scan({ ranges: this.#ranges, ageMs, window: rest });
        if (!step.isComplete) {
          this.#note((findings) => ({ ...findings, trimmed: [...findings.trimmed, id] }));
          return undefined;
        }
        const admitted = { [id]: Math.round(clock.nowMs() - step.statusAgeMs) };
        for (const row of step.rows) await this.#add(id, row);
        rest = step.window;
        if (rest.after >= rest.last) {
          this.#note((findings) => ({
            ...findings,
            admittedAtMs: { ...findings.admittedAtMs, ...admitted },
          }));
          return undefined;
        }
        if (this.#isFull()) return { id, window: rest };
      }
    } finally {
      session.close();
    }
  }

  #note(change: (findings: Findings) => Findings): void {
    this.cursor = { ...this.cursor, findings: change(this.cursor.findings) };
  }

  async #add(replica: string, row: ScannedRow): Promise<void> {
    const { key, cell, seq, isLock } = row;
    const version = isLock ? undefined : newestVersion(cell);
    const writtenAtMs = Math.floor((version?.writtenAtUs ?? 0) / 1_000);
    const isNew = writtenAtMs > this.#timeMs;
    if (row.tenant === '$system') {
      if (isNew) this.#addRecord(row, writtenAtMs);
      return;
    }
    if (version && (isNew || version.transaction !== undefined)) {
      const [keyspace, reading] = [this.#keyspace, { cell, nowMs: 0, ignoresLosers: true }];
      const { live } = await toEntryInTurn(this.#deps.clock, { keyspace, key }, reading);
      const { writtenAtUs, transaction: transactionId = null } = version;
      const deleted = live.length === 0;
      this.writes.push({ key, replica, row: seq, writtenAtUs, deleted, transactionId });
    }
    // The transaction may have committed, although the key does not show that yet.
    const intent = intentOf(cell);
    if (!intent?.write) return;
    const { writtenAtUs, transaction: transactionId = intent.transaction } = intent.write.version;
    this.writes.push({ key, replica, row: null, writtenAtUs, deleted: false, transactionId });
  }

  #addRecord(row: ScannedRow, atMs: number): void {
    const { tenant, name, storageName } = this.#keyspace;
    if (row.storageName === 'keyspaces') {
      const record = decodeKeyspaceRecord(row.cell);
      if (
        record?.dropped ||
        (record && keyspaceOf(tenant, name, record).storageName !== storageName)
      )
        this.isReplaced = true;
      return;
    }
    const record = this.#deps.topologyIn?.(row.cell);
    if (!record) return;
    const id = `${tenant}/${storageName}`;
    const hasOtherCopies = !isDeepStrictEqual(record.copies?.[id], this.#topology.copies?.[id]);
    this.#note((findings) => withTopology(findings, record, { atMs, hasOtherCopies }));
  }
}

/** A log without findings counts as unread. */
function giveUp(error: unknown): undefined {
  if (error instanceof ReplicaError) return undefined;
  throw error;
}

function keyRange(tenant: string, storageName: string, key: string): KeyRange {
  return { tenant, storageName, from: key, to: keyAfter(key) };
}
