import { z } from 'zod';
import type { AssembledStore } from '../../../assembly/store.ts';
import { encodeCell } from '../../../../replication/causality/cell-codec.ts';
import type { Cell } from '../../../../replication/causality/cell.ts';
import type { Cut } from '../../../../data/cuts/cut.ts';
import type { Keyspace } from '../../../../data/metadata/keyspaces/keyspace.ts';
import { clusterPositionSchema, positionOf } from '../../../../data/cuts/mark-log.ts';
import {
  bodyKey,
  bodyRecords,
  headRecords,
} from '../../../../data/schemas/pushes/schema-records.ts';
import { unfinishedKey } from '../../../../data/schemas/pushes/unfinished-pushes.ts';
import { metadataKeyspaceNames, systemKeyspace } from '../backup-metadata.ts';
import { readCells, scanCells } from '../cell-scan.ts';
import type { BackupRecord } from '../records.ts';

const rawCellSchema = z.object({
  tenant: z.string(),
  storageName: z.string(),
  key: z.string(),
  cell: z.object({ siblings: z.string(), context: z.string(), outcomes: z.string() }),
});

const baseSchema = z.object({
  position: clusterPositionSchema,
  /** The storage name of each keyspace of the backup, in file order. */
  storageNames: z.array(z.string()),
  /** The metadata, the keys with an intent and the records of their transactions, as the replicas stored them. */
  cells: z.array(rawCellSchema),
});

/** The part of a backup that lets the change logs continue it. */
export type Base = z.output<typeof baseSchema>;

/** Reads a backup to its end, which verifies it. Throws if it cannot be a base. */
export async function readBase(records: AsyncIterable<BackupRecord>): Promise<Base> {
  let found: unknown;
  for await (const record of records) if ('end' in record) found = record.end.base;
  const { data } = baseSchema.safeParse(found);
  if (data) return data;
  throw new Error(
    'This backup cannot be a base, so it reaches no mark. A base is a backup of one moment, taken by this release or a later one, without --tenant and --keyspace, and while no data moved.',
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
  async finish(keyspaces: readonly Keyspace[]): Promise<Base | undefined> {
    const cut = this.#cut;
    if (cut.cluster.topology.move) return undefined;
    const system = metadataKeyspaceNames.map((name) => systemKeyspace(this.#assembled, name));
    for (const keyspace of system)
      if (keyspace.name !== bodyRecords.name) await this.#keepMetadata(keyspace);
    if (this.#chars > maxChars || !system.every((keyspace) => cut.covers(keyspace)))
      return undefined;
    const storageNames = keyspaces.map(({ storageName }) => storageName);
    return { position: positionOf(cut), storageNames, cells: this.#cells };
  }

  async #keepMetadata(keyspace: Keyspace): Promise<void> {
    const view = this.#cut.cluster.repairView(keyspace);
    for await (const { key, cell } of scanCells(view, this.#sources)) {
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
