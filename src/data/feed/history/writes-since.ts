import { isDeepStrictEqual } from 'node:util';
import { badInput } from '../../../base/errors.ts';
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

/** The state of a scan, which reads the logs one after another. */
interface Cursor {
  /** The first is being read, within `window`. */
  readonly replicas: readonly string[];
  readonly window?: ScanWindow | undefined;
  readonly findings: Findings;
}

/** A transaction with a version after the time can have others this long before it: its timeout, and clock skew. */
const marginMs = 35_000;
const maxSkewMs = 5_000;
const pageWrites = 2_000;
const pageMs = 1_000;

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
    : { replicas: sources.map(({ id }) => id), findings: noFindings };
  const scan = new Scan(deps, keyspace, args, cursor);
  await scan.readPage(sources);
  const { writes, isReplaced } = scan;
  const page = { writes, endCursor: null, unreadReplicas: [], problem: null };
  if (isReplaced)
    return { ...page, problem: `Keyspace "${keyspace.name}" was dropped or replaced since then.` };
  if (scan.cursor.replicas.length > 0)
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
    while (this.cursor.replicas.length > 0 && !this.#isFull()) {
      const [id, ...replicas] = this.cursor.replicas;
      const source = sources.find((one) => one.id === id);
      const found = source ? await this.#readLog(source).catch(findNothing) : {};
      if (found) this.cursor = { replicas, findings: { ...this.cursor.findings, ...found } };
    }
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

  /** Returns the findings once the log has been read, and undefined if the page is full first. */
  async #readLog(source: ChangeSource): Promise<Partial<Findings> | undefined> {
    const { clock } = this.#deps;
    const session = await source.open({ onLost: () => undefined });
    try {
      do {
        const ageMs = clock.nowMs() - this.#timeMs + marginMs;
        const { window, findings } = this.cursor;
        const step = await session.scan({ ranges: this.#ranges, ageMs, window });
        if (!step.isComplete) return { trimmed: [...findings.trimmed, source.id] };
        const admitted = { [source.id]: Math.round(clock.nowMs() - step.statusAgeMs) };
        for (const row of step.rows) await this.#add(source.id, row);
        this.cursor = { ...this.cursor, window: step.window };
        if (step.window.after >= step.window.last)
          return { admittedAtMs: { ...findings.admittedAtMs, ...admitted } };
      } while (!this.#isFull());
      return undefined;
    } finally {
      session.close();
    }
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
    const findings = withTopology(this.cursor.findings, record, { atMs, hasOtherCopies });
    this.cursor = { ...this.cursor, findings };
  }
}

function findNothing(error: unknown): Partial<Findings> {
  if (error instanceof ReplicaError) return {};
  throw error;
}

function keyRange(tenant: string, storageName: string, key: string): KeyRange {
  return { tenant, storageName, from: key, to: keyAfter(key) };
}
