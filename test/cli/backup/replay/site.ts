import { openRecords } from '../../../../src/app/assembly/tenancy.ts';
import { decodeCell } from '../../../../src/replication/causality/cell-codec.ts';
import { visibleVersions } from '../../../../src/replication/causality/cell.ts';
import { backupRecords, isSelected } from '../../../../src/app/cli/backup/backup.ts';
import { replay } from '../../../../src/app/cli/backup/replay/replay.ts';
import { ReplicaError } from '../../../../src/replication/replica/replica.ts';
import { MarkLog } from '../../../../src/data/cuts/mark-log.ts';
import { Marker } from '../../../../src/data/cuts/marker.ts';
import { Bench } from '../../../support/bench.ts';

/** The change log of a bench's replica. */
function logOf(replica, clock) {
  const { changes } = replica.inner;
  const times = changes.map(() => clock.nowMs());
  changes.push = (change) =>
    Array.prototype.push.call(changes, change) && times.push(clock.nowMs());
  const log = { id: replica.id, trimmed: 0 };
  log.scan = async ({ from, to = changes.length, keyspaces }, onRow) => {
    if (replica.fate('history') === 'down') throw new ReplicaError('DOWN', 'stopped', false);
    if (
      [from, to].some(
        ({ incarnation = replica.incarnation }) => incarnation !== replica.incarnation,
      )
    )
      return 'incarnation';
    const start = from.seen ? Number(from.seen) : times.findLastIndex((atMs) => atMs < from) + 1;
    for (let index = Math.max(start, log.trimmed); index < Number(to.seen ?? to); index += 1) {
      const { ref, cell } = changes[index];
      if (keyspaces.some((one) => one.tenant === ref.tenant && one.storageName === ref.storageName))
        onRow({ ...ref, cell, seq: index + 1, atMs: times[index] });
    }
    return start < log.trimmed ? 'trimmed' : undefined;
  };
  return log;
}

/** A bench with the commands `backup`, `marks take` and `backup --at`. None of them advances the clock. */
export function openSite(bench = new Bench()) {
  const isMovable = bench.gateway.topology !== undefined;
  // The mover moves only the system keyspaces that its gateway has opened.
  if (isMovable) openRecords(bench.gateway, 30);
  const assembled = bench.addGateway(undefined, 0, isMovable && { share: 1, isPassive: true });
  assembled.sweeper.stop();
  const records = openRecords(assembled, 30);
  const { tenantRecords: tenants, apiKeyRecords: apiKeys, issuerRecords: issuers } = records;
  const deployment = { assembled, tenants, apiKeys, issuers };
  const marks = new MarkLog(records.entries, 24);
  const cutOptions = { attempts: 3 };
  const { deps: coordinator, cluster } = assembled;
  const marker = new Marker({ coordinator, cluster, marks, cutOptions });
  const sources = bench.replicas.map((replica) => logOf(replica, bench.clock));
  const collect = (selection, cut) =>
    Array.fromAsync(backupRecords(deployment, selection, () => undefined, cut));
  return {
    ...deployment,
    bench,
    marks,
    marker,
    sources,
    backUp: (selection = {}) => collect(selection),
    mark: () => marker.take('test'),
    async backUpAt(base, atMs, { selection = {}, ...overrides } = {}) {
      const isWanted = (keyspace) => isSelected(selection, keyspace);
      const listed = overrides.marks ?? (await marks.list());
      const options = {
        assembled,
        sources,
        atMs,
        marks: listed,
        selection,
        isWanted,
        ...overrides,
      };
      return collect(selection, (await replay({ records: () => base }, options)).cut);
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
