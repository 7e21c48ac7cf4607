import type {
  Change,
  ChangePosition,
  ChangeSession,
  ChangeSource,
  KeyRange,
} from '../../../replication/replica/change-source.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';

/** A position in each replica's log, by the replica's ID. */
export type Positions = Readonly<Record<string, ChangePosition>>;

export interface LogBatch {
  readonly changes: readonly Change[];
  readonly positions: Positions;
  /** True if changes may have been missed: a log was trimmed or replaced, or a member has joined or left. */
  readonly hasGap: boolean;
  readonly hasMore: boolean;
  /** One for each member. Both flags are false if its log was not read. */
  readonly logs: readonly {
    readonly id: string;
    readonly opensWindow: boolean;
    readonly endsWindow: boolean;
  }[];
}

interface TailPage extends Omit<LogBatch, 'positions' | 'logs'> {
  readonly position: ChangePosition | undefined;
}

type Members = Pick<Cluster, 'members' | 'unconfigured'>;

/** Reads the change logs of all members. A member that does not respond keeps its position until it does. */
export class LogTails {
  readonly #cluster: Members;
  readonly #sources: () => readonly ChangeSource[];
  readonly #sessions = new Map<string, ChangeSession>();

  constructor(cluster: Members, sources: () => readonly ChangeSource[]) {
    this.#cluster = cluster;
    this.#sources = sources;
  }

  /** Reads one page of each log. Never rejects. */
  async read(from: Positions, ranges: readonly KeyRange[]): Promise<LogBatch> {
    const pages = await Promise.all(
      this.#cluster.members.map(async ({ id, state }) => {
        const page = state === 'DOWN' ? undefined : await this.#readPage(id, from[id], ranges);
        const unread = { changes: [], position: from[id], hasGap: false, hasMore: false };
        const opensWindow = page !== undefined && !from[id]?.window;
        return { id, ...unread, ...page, opensWindow, endsWindow: page?.hasMore === false };
      }),
    );
    const departed = Object.keys(from).filter((id) => !pages.some((page) => page.id === id));
    for (const id of departed) this.#close(id);
    return {
      changes: pages.flatMap(({ changes }) => changes),
      positions: Object.fromEntries(
        pages.flatMap(({ id, position }) => (position ? [[id, position]] : [])),
      ),
      hasGap: departed.length > 0 || pages.some(({ hasGap }) => hasGap),
      hasMore: pages.some(({ hasMore }) => hasMore),
      logs: [
        ...pages,
        ...this.#cluster.unconfigured.map((id) => ({ id, opensWindow: false, endsWindow: false })),
      ],
    };
  }

  /** Closes the connections. The next read opens them again. */
  close(): void {
    for (const id of [...this.#sessions.keys()]) this.#close(id);
  }

  async #readPage(
    id: string,
    from: ChangePosition | undefined,
    ranges: readonly KeyRange[],
  ): Promise<TailPage | undefined> {
    try {
      const session = this.#sessions.get(id) ?? (await this.#open(id));
      if (!session) return undefined;
      const page = from && (await session.read(from, { ranges }));
      if (page?.kind === 'page')
        return {
          changes: page.changes,
          position: page.position,
          hasGap: false,
          hasMore: page.more,
        };
      const position = page?.position ?? (await session.head());
      return { changes: [], position, hasGap: true, hasMore: false };
    } catch {
      // The gateway already reports a replica's outage.
      this.#close(id);
      return undefined;
    }
  }

  async #open(id: string): Promise<ChangeSession | undefined> {
    const source = this.#sources().find((candidate) => candidate.id === id);
    // The next read of a lost session fails, which closes it.
    const session = await source?.open({ onLost: () => undefined });
    if (session) this.#sessions.set(id, session);
    return session;
  }

  #close(id: string): void {
    this.#sessions.get(id)?.close();
    this.#sessions.delete(id);
  }
}
