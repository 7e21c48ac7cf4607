import { z } from 'zod';
import type { Cut } from './cut.ts';
import type { EntryLog } from '../metadata/system/system-log.ts';

export const clusterPositionSchema = z.object({
  /** Cluster time, in ms since 1970. */
  atMs: z.number(),
  epoch: z.int(),
  /** The position in the change log of each replica that took part, by ID. */
  replicas: z.record(z.string(), z.object({ incarnation: z.string(), seen: z.string() })),
});

/** One moment of the cluster, as positions in the change logs. */
export type ClusterPosition = z.output<typeof clusterPositionSchema>;

const markSchema = clusterPositionSchema.extend({ reason: z.string() });

/** A stored moment that `quorate backup --at` can return to (docs/internals/marks.md). */
export type Mark = z.output<typeof markSchema>;

/** Leaves out the replicas whose snapshots have failed. */
export function positionOf({ atMs, cluster, positions, snapshots }: Cut): ClusterPosition {
  const ids = new Set([...snapshots].map(({ id }) => id));
  const replicas = [...positions]
    .filter(([id]) => ids.has(id))
    .map(([id, { incarnation, seen }]) => [id, { incarnation, seen }] as const);
  return { atMs, epoch: cluster.topology.epoch, replicas: Object.fromEntries(replicas) };
}

/** No tenant's name starts with "$". */
const stream = '$marks';
const pageSize = 500;

/** Stores marks beside the audit log, in a keyspace that older gateways already repair and move. */
export class MarkLog {
  readonly #entries: EntryLog;
  readonly #retentionMs: number;

  /** A mark expires with the log rows that lead to it. */
  constructor(entries: EntryLog, changeLogHours: number) {
    this.#entries = entries;
    this.#retentionMs = changeLogHours * 3_600_000;
  }

  /** Throws QUORUM_UNAVAILABLE or WRITE_UNCERTAIN. */
  add(mark: Mark): Promise<void> {
    return this.#entries.append(stream, JSON.stringify(mark), this.#retentionMs);
  }

  /** Returns the mark that was stored last, if any. Throws like `list`. */
  async latest(): Promise<Mark | undefined> {
    const [entry] = (await this.#entries.page(stream, { first: 1 })).entries;
    return entry && markSchema.parse(JSON.parse(entry.text));
  }

  /** Returns the marks, oldest first. Throws QUORUM_UNAVAILABLE or READ_TIMEOUT. */
  async list(): Promise<readonly Mark[]> {
    const marks: Mark[] = [];
    for (let before: string | undefined; ;) {
      const { entries, more } = await this.#entries.page(stream, { first: pageSize, before });
      marks.push(...entries.map(({ text }) => markSchema.parse(JSON.parse(text))));
      before = entries.at(-1)?.position;
      if (!more || before === undefined) return marks.sort((a, b) => a.atMs - b.atMs);
    }
  }
}
