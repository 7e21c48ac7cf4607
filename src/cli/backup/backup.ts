import type { AssembledStore } from '../../assembly/store.ts';
import type { Records } from '../../consistency/keyspaces/system-records.ts';
import type { Keyspace, KeyspaceSettings } from '../../consistency/keyspaces/keyspace.ts';
import type { Topology } from '../../placement/membership.ts';
import { filedAs, tenantNameOf } from '../../tenancy/principal.ts';
import type { ApiKeyRecord, TenantRecord } from '../../tenancy/tenant-record.ts';
import { rangesIn } from '../../topology/cutting.ts';
import { numberOf, textOf, type GivenOptions } from '../command-line.ts';
import { databasesOf, openDatabases } from '../databases.ts';
import type { Surroundings } from '../surroundings.ts';
import { counted, progressLine } from '../transfer/progress.ts';
import { headOf, partOfCell, writeParts, type Part } from './backup-file.ts';
import { everyCell, uncovered } from './every-cell.ts';

/** Where a backup is read from, or restored to. */
export interface Site {
  readonly assembled: AssembledStore;
  readonly tenants: Records<TenantRecord>;
  readonly apiKeys: Records<ApiKeyRecord>;
}

/** What is meant of all that there is. */
export interface Selection {
  readonly tenant?: string | undefined;
  readonly keyspace?: string | undefined;
}

/**
 * `quorate backup`: reads the databases themselves, while gateways serve, as `quorate repair` does: through a gateway
 * no caller sees deletions, nor what each version has replaced.
 */
export async function backupCommand(
  given: GivenOptions,
  around: Surroundings,
  [file = '']: readonly string[],
): Promise<number> {
  const timeoutMs = numberOf(given, 'timeout-ms', { min: 1, max: 600_000 }) ?? 5_000;
  const selection = selectionOf(given);
  const site = await openDatabases(databasesOf(given, around), around, timeoutMs);
  const line = progressLine(around);
  let cells = 0;
  const onCell = (): void => line.show({ rows: (cells += 1) });
  try {
    const away = await awayAfter(timeoutMs, site);
    if (away.length > 0)
      around.tell(`What only these replicas hold is not in the backup: ${away.join(', ')}.\n`);
    await writeParts(file, partsOf(site, selection, onCell));
    line.clear();
    around.print(`${counted(cells)} keys are in ${file}.\n`);
    return 0;
  } finally {
    await site.assembled.close();
  }
}

const lookEveryMs = 50;

/** The members that do not answer within this time, with the reason. */
async function awayAfter(timeoutMs: number, { assembled }: Site): Promise<readonly string[]> {
  const { clock } = assembled.deps;
  const untilMs = clock.monotonicMs() + timeoutMs;
  for (;;) {
    const away = assembled.cluster.members.filter(({ votes }) => !votes);
    if (away.length === 0 || clock.monotonicMs() > untilMs)
      return away.map(({ id, reason }) => `${id} (${reason})`);
    await clock.sleep(lookEveryMs);
  }
}

export function selectionOf(given: GivenOptions): Selection {
  return { tenant: textOf(given, 'tenant'), keyspace: textOf(given, 'keyspace') };
}

/** Whether a keyspace is meant; those of the system are written as records. */
export function isMeant(
  selection: Selection,
  { tenant, name }: Pick<Keyspace, 'tenant' | 'name'>,
): boolean {
  if (tenant.startsWith('$')) return false;
  const { tenant: only = tenantNameOf(tenant), keyspace = name } = selection;
  return only === tenantNameOf(tenant) && keyspace === name;
}

/** All parts of a backup, as they are read. */
export async function* partsOf(
  { assembled, tenants, apiKeys }: Site,
  selection: Selection,
  onCell: () => void,
): AsyncGenerator<Part, void, void> {
  const { cluster, directory, deps } = assembled;
  const { clock } = deps;
  const now = (): string => new Date(clock.nowMs()).toISOString();
  yield headOf(now());
  const known = new Map((await tenants.list('')).map(({ key, record }) => [key, record]));
  // Of a tenant that was dropped, keyspaces and credentials are there until they are cleared away.
  const isLive = (name: string, filed: string): boolean => {
    const record = known.get(name);
    return !record || (!record.isDropped && filedAs(name, record.generation) === filed);
  };
  const keyspaces = (await directory.all()).filter(
    (keyspace) =>
      isMeant(selection, keyspace) && isLive(tenantNameOf(keyspace.tenant), keyspace.tenant),
  );
  if (keyspaces.length === 0) throw new Error('There is no such keyspace.');
  const partial = keyspaces.find(({ isBeingRestored }) => isBeingRestored);
  if (partial)
    throw new Error(
      `${partial.tenant}/${partial.name} is being restored, and is not whole yet: finish that, or drop it, or choose others with --tenant and --keyspace.`,
    );
  const holders = new Set(keyspaces.map(({ tenant }) => tenantNameOf(tenant)));
  const isOwn = (name: string): boolean =>
    selection.keyspace === undefined ? (selection.tenant ?? name) === name : holders.has(name);
  for (const [name, record] of known)
    if (isOwn(name) && !record.isDropped) yield { tenant: { name, record } };
  for (const { key: prefix, record } of await apiKeys.list('')) {
    const { tenant, generation } = record;
    if (isOwn(tenant) && isLive(tenant, filedAs(tenant, generation)))
      yield { apiKey: { prefix, record } };
  }
  const { members } = cluster;
  const replicas = members.filter(({ votes }) => votes);
  let cells = 0;
  for (const keyspace of keyspaces) {
    const { tenant, name } = keyspace;
    yield { keyspace: { tenant, name, settings: settingsOf(keyspace, cluster.topology) } };
    const view = cluster.repairView(keyspace);
    if (uncovered(view, replicas) > 0) {
      const away = members.filter((one) => !replicas.includes(one));
      const reasons = away.map(({ id, reason }) => `${id} (${reason})`).join(', ');
      throw new Error(`Too few replicas of ${tenant}/${name} answer: without ${reasons}`);
    }
    for await (const keyed of everyCell(view, replicas, clock)) {
      onCell();
      cells += 1;
      yield partOfCell(keyed);
    }
  }
  yield { end: { cells, endedAt: now() } };
}

/** As it is now: one that has grown was cut many times since it was created, and would come back as a few large ranges. */
function settingsOf(keyspace: Keyspace, topology: Topology): KeyspaceSettings {
  const settings = withoutPlace(keyspace);
  if (settings.partitioner !== 'RANGE') return settings;
  return { ...settings, splitKeys: rangesIn(topology, keyspace).flatMap(({ from }) => from || []) };
}

function withoutPlace({
  tenant: _,
  name: __,
  storageName: ___,
  isBeingRestored: ____,
  version: _____,
  ...settings
}: Keyspace): KeyspaceSettings {
  return settings;
}
