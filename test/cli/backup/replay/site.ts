import { openRecords } from '../../../../src/app/assembly/tenancy.ts';
import { decodeCell } from '../../../../src/replication/causality/cell-codec.ts';
import { visibleVersions } from '../../../../src/replication/causality/cell.ts';
import { backupRecords } from '../../../../src/app/cli/backup/backup.ts';
import { replay } from '../../../../src/app/cli/backup/replay/replay.ts';
import { ReplicaError } from '../../../../src/replication/replica/replica.ts';
import { MarkLog } from '../../../../src/data/cuts/mark-log.ts';
import { Marker } from '../../../../src/data/cuts/marker.ts';
import { Bench } from '../../../support/bench.ts';

const pageRows = 50;

/** The change log of a bench's replica. Like that of Postgres, it has no idempotency records. */
function logOf(replica) {
  const log = { id: replica.id, trimmed: 0 };
  const read = async (position, { keyFilter, until }) => {
    if (replica.fate('history') === 'down') throw new ReplicaError('DOWN', 'stopped', false);
    if (position.incarnation !== replica.incarnation) return { kind: 'gap', reason: 'incarnation' };
    if (Number(position.seen) < log.trimmed) return { kind: 'gap', reason: 'trimmed' };
    const from = position.window?.seq ?? Number(position.seen);
    const seq = Math.min(from + pageRows, Number(until));
    const changes = replica.inner.changes
      .slice(from, seq)
      .map(({ ref, cell: { outcomes: _, ...cell } }) => ({ ...ref, cell }))
      .filter(({ tenant, storageName }) =>
        keyFilter.keyspaces.some((one) => one.tenant === tenant && one.storageName === storageName),
      );
    const next = { ...position, window: { until, seq } };
    return { kind: 'page', changes, position: next, more: seq < Number(until) };
  };
  const since = async () => ({
    position: { incarnation: replica.incarnation, seen: String(log.trimmed) },
  });
  return Object.assign(log, { open: async () => ({ read, since, close: () => undefined }) });
}

/** A bench with the commands `backup`, `marks take` and `backup --at`. None of them advances the clock. */
export function openSite(bench = new Bench()) {
  const assembled = bench.addGateway();
  assembled.sweeper.stop();
  const records = openRecords(assembled, 30);
  const { tenantRecords: tenants, apiKeyRecords: apiKeys, issuerRecords: issuers } = records;
  const deployment = { assembled, tenants, apiKeys, issuers };
  const marks = new MarkLog(records.entries, 24);
  const cutOptions = { attempts: 3, maintenanceWaitMs: 100 };
  const { deps: coordinator, cluster } = assembled;
  const marker = new Marker({ coordinator, cluster, marks, cutOptions });
  const sources = bench.replicas.map(logOf);
  const collect = (selection, cut) =>
    Array.fromAsync(backupRecords(deployment, selection, () => undefined, cut));
  return {
    ...deployment,
    bench,
    marks,
    sources,
    backUp: (selection = {}) => collect(selection),
    mark: () => marker.take('test'),
    async backUpAt(base, atMs, listed) {
      const options = { assembled, sources, atMs, marks: listed ?? (await marks.list()) };
      return collect({}, (await replay({ records: () => base }, options)).cut);
    },
  };
}

/** Returns the visible values of a backup, by keyspace and key. A key with several versions has a list. */
export function valuesIn(records) {
  const keyspaces = {};
  let values;
  for (const { keyspace, key, cell } of records) {
    if (keyspace) values = keyspaces[keyspace.name] = {};
    if (!cell) continue;
    const versions = visibleVersions(decodeCell(cell)).map(({ value }) => JSON.parse(value));
    if (versions.some((value) => value !== null))
      values[key] = versions.length === 1 ? versions[0] : versions;
  }
  return keyspaces;
}
