import { z } from 'zod';
import type { AssembledStore } from '../../../assembly/store.ts';
import { encodeCell } from '../../../../replication/causality/cell-codec.ts';
import type { Cell } from '../../../../replication/causality/cell.ts';
import type { Topology } from '../../../../replication/placement/membership.ts';
import type { Cut } from '../../../../data/cuts/cut.ts';
import type { Keyspace } from '../../../../data/metadata/keyspaces/keyspace.ts';
import { clusterPositionSchema, positionOf } from '../../../../data/cuts/mark-log.ts';
import {
  bodyKey,
  bodyRecords,
  headRecords,
} from '../../../../data/schemas/pushes/schema-records.ts';
import { unfinishedKey } from '../../../../data/schemas/pushes/unfinished-pushes.ts';
import { keyspaceId } from '../../../../data/topology/range-edits.ts';
import { storedNameOf, tenantNameOf } from '../../../../security/tenancy/principal.ts';
import { apiKeyRecords, tenantRecords } from '../../../../security/tenancy/tenant-record.ts';
import { printable } from '../../output/printable.ts';
import { metadataKeyspaceNames, systemKeyspace } from '../backup-metadata.ts';
import { readCells, scanCells, type KeyedCell } from '../cell-scan.ts';
import type { BackupRecord } from '../records.ts';

const rawCellSchema = z.object({
  tenant: z.string(),
  storageName: z.string(),
  key: z.string(),
  cell: z.object({ siblings: z.string(), context: z.string(), outcomes: z.string() }),
});

const baseSchema = z.object({
  position: clusterPositionSchema,
  /** Absent in older bases. */
  topology: z.custom<Topology>((value) => typeof value === 'object').optional(),
  /** The storage name of each keyspace of the backup, in file order. */
  storageNames: z.array(z.string()),
  /** The metadata, the keys with an intent and the records of their transactions, as the replicas stored them. */
  cells: z.array(rawCellSchema),
});

const selectionSchema = z.object({
  tenant: z.string().optional(),
  keyspace: z.string().optional(),
});

/** The `--tenant` and `--keyspace` of a backup. */
export type BaseSelection = z.output<typeof selectionSchema>;

const partSchema = baseSchema.extend({
  selection: selectionSchema,
  /** The `displayName` of each keyspace of the backup. */
  names: z.array(z.string()),
});

/** The base of a selection is nested, so that older releases do not take it for that of a whole cluster. */
const storedSchema = z.union([z.object({ part: partSchema }), baseSchema]);

/** The part of a backup that lets the change logs continue it. */
export type Base = z.output<typeof baseSchema> & Partial<z.output<typeof partSchema>>;

/** Reads a backup to its end, which verifies it. Throws if it cannot be a base. */
export async function readBase(records: AsyncIterable<BackupRecord>): Promise<Base> {
  let found: unknown;
  for await (const record of records) if ('end' in record) found = record.end.base;
  const { data } = storedSchema.safeParse(found);
  if (data) return 'part' in data ? data.part : data;
  throw new Error(
    'This backup cannot be a base, so it reaches no mark. A base is a backup of one moment, taken by this release or a later one.',
  );
}

export function displayName({ tenant, name }: Keyspace): string {
  return printable(`${tenantNameOf(tenant)}/${name}`);
}

/** Throws if the base lacks some of `wanted`, which are the keyspaces that `selection` matches at a mark. */
export function checkSelection(
  { selection: had = {}, names = [] }: Base,
  selection: BaseSelection,
  wanted: readonly Keyspace[],
): void {
  const flags = (['tenant', 'keyspace'] as const).filter((flag) => had[flag] !== undefined);
  const options = printable(flags.map((flag) => `--${flag} ${had[flag]}`).join(' '));
  if (flags.some((flag) => selection[flag] !== had[flag]))
    throw new Error(
      `The base was taken with ${options}, and has nothing else. Pass ${options} here too, or use a base of the whole cluster.`,
    );
  const known = new Set(names);
  const absent = had.keyspace && wanted.find((keyspace) => !known.has(displayName(keyspace)));
  if (absent)
    throw new Error(
      `The base was taken with ${options}, and lacks ${displayName(absent)}. Select another tenant with --tenant, or use a base of the whole cluster.`,
    );
}

/** A base is part of one line, which must fit in a string. */
const maxChars = 200_000_000;

/** Collects the `Base` of a backup while its cut is read. */
export class BaseCollector {
  readonly #cut: Cut;
  readonly #assembled: AssembledStore;
  readonly #cells: Base['cells'] = [];
  #chars = 0;

  constructor(cut: Cut, assembled: AssembledStore) {
    this.#cut = cut;
    this.#assembled = assembled;
  }

  keep({ tenant, storageName }: Keyspace, key: string, stored: Cell): void {
    const cell = encodeCell(stored);
    this.#chars += key.length + cell.siblings.length + cell.context.length + cell.outcomes.length;
    if (this.#chars <= maxChars) this.#cells.push({ tenant, storageName, key, cell });
  }

  /** Call it after reading all `keyspaces`. Returns undefined if the backup cannot be a base. */
  async finish(
    keyspaces: readonly Keyspace[],
    { tenant, keyspace: name }: BaseSelection,
  ): Promise<z.output<typeof storedSchema> | undefined> {
    const cut = this.#cut;
    // A backup of a selection must not reveal other tenants.
    const isPart = (tenant ?? name) !== undefined;
    const tenants = isPart ? new Set(keyspaces.map((keyspace) => keyspace.tenant)) : undefined;
    const system = metadataKeyspaceNames.map((one) => systemKeyspace(this.#assembled, one));
    for (const keyspace of system)
      if (keyspace.name !== bodyRecords.name) await this.#keepMetadata(keyspace, tenants);
    if (this.#chars > maxChars || !system.every((keyspace) => cut.covers(keyspace)))
      return undefined;
    const { topology } = cut.cluster;
    const storageNames = keyspaces.map(({ storageName }) => storageName);
    const base = { position: positionOf(cut), topology, storageNames, cells: this.#cells };
    if (!isPart) return base;
    const part = { selection: { tenant, keyspace: name }, names: keyspaces.map(displayName) };
    return { part: { ...base, ...part, topology: narrowed(topology, keyspaces) } };
  }

  /** `tenants` has stored names, and is undefined for all. */
  async #keepMetadata(keyspace: Keyspace, tenants: ReadonlySet<string> | undefined): Promise<void> {
    const view = this.#cut.cluster.repairView(keyspace);
    for await (const { key, cell } of scanCells(view, this.#sources)) {
      if (tenants && !belongsTo(tenants, keyspace, { key, cell })) continue;
      this.keep(keyspace, key, cell);
      if (keyspace.name === headRecords.name)
        await this.#keepSchemas(key, headRecords.decode(cell)?.version ?? 0);
    }
  }

  /** Keeps the published schema, and those that a push has stored but not published yet. */
  async #keepSchemas(tenant: string, version: number): Promise<void> {
    const keyspace = systemKeyspace(this.#assembled, bodyRecords.name);
    const view = this.#cut.cluster.repairView(keyspace);
    const keys = [bodyKey(tenant, 0), bodyKey(tenant, 1), unfinishedKey(tenant)];
    for await (const { key, cell } of readCells(view, keys, this.#sources))
      if ((bodyRecords.decode(cell)?.version ?? version) >= version) this.keep(keyspace, key, cell);
  }

  get #sources() {
    return { replicas: this.#cut.snapshots, clock: this.#assembled.deps.clock };
  }
}

/** Reports whether a record of the metadata belongs to one of these stored names. */
function belongsTo(
  tenants: ReadonlySet<string>,
  { name }: Keyspace,
  { key, cell }: KeyedCell,
): boolean {
  if (name === tenantRecords.name) return [...tenants].some((one) => tenantNameOf(one) === key);
  if (name !== apiKeyRecords.name) return tenants.has(key.split('/', 1)[0] ?? '');
  // A deleted key names no tenant. Without its tombstone, a late repair in the log could bring it back.
  const record = apiKeyRecords.decode(cell);
  return !record || tenants.has(storedNameOf(record.tenant, record.generation));
}

/** Removes what the topology says about other keyspaces. */
function narrowed(topology: Topology, keyspaces: readonly Keyspace[]): Topology {
  const ids = new Set(keyspaces.map(keyspaceId));
  const pick = <T>(byId: Readonly<Record<string, T>> = {}): Record<string, T> =>
    Object.fromEntries(Object.entries(byId).filter(([id]) => ids.has(id)));
  const narrow = <Side extends Pick<Topology, 'copies' | 'ranges'>>(side: Side): Side => {
    return { ...side, copies: pick(side.copies), ranges: pick(side.ranges) };
  };
  return { ...narrow(topology), move: topology.move && narrow(topology.move) };
}
