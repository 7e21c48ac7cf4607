import type { ChangeSource } from '../../../../replication/replica/change-source.ts';
import type { Cluster } from '../../../../data/metadata/cluster/cluster.ts';
import { coversMajorities } from '../../../../data/cuts/cut.ts';
import type { ClusterPosition, Mark } from '../../../../data/cuts/mark-log.ts';
import { checkLog } from './log-window.ts';

export function formatTime(atMs: number): string {
  return new Date(atMs).toISOString();
}

export interface ReachOptions {
  readonly base: ClusterPosition;
  /** Oldest first. */
  readonly marks: readonly Mark[];
  readonly cluster: Cluster;
  readonly sources: readonly ChangeSource[];
}

/** Decides which marks a base and the change logs lead to. */
export class Reach {
  readonly #options: ReachOptions;
  /** Why a replica's log cannot be replayed, by ID. */
  readonly #failures = new Map<string, string>();
  /** Whether a set of replicas is enough, by their IDs. Most marks have the same set. */
  readonly #isEnough = new Map<string, boolean>();

  private constructor(options: ReachOptions) {
    this.#options = options;
  }

  /** Checks whether each replica's log still goes back to the base. */
  static async check(options: ReachOptions): Promise<Reach> {
    const reach = new Reach(options);
    const checks = options.sources.map(async (source) => {
      const from = options.base.replicas[source.id];
      const failure = from ? await checkLog(source, from) : 'it is not in the base';
      if (failure !== undefined) reach.exclude(source.id, failure);
    });
    await Promise.all(checks);
    return reach;
  }

  exclude(replica: string, reason: string): void {
    this.#failures.set(replica, reason);
  }

  /** Returns the replicas whose logs lead from the base to the mark. */
  sourcesFor(mark: Mark): readonly ChangeSource[] {
    return this.#options.sources.filter(({ id }) => this.#failureOf(id, mark) === undefined);
  }

  /** Returns a sentence that explains why the mark cannot be reached, or undefined if it can. */
  obstacleTo(mark: Mark): string | undefined {
    const { base, cluster, sources } = this.#options;
    const { epoch } = cluster.topology;
    if (mark.atMs < base.atMs) return 'It is older than the base.';
    if (mark.epoch !== base.epoch || epoch !== base.epoch)
      return `The topology changed from epoch ${base.epoch} to ${Math.max(epoch, mark.epoch)} after the base, and moves are not logged.`;
    if (this.#covers(this.sourcesFor(mark))) return undefined;
    const failures = sources.flatMap(({ id }) => {
      const failure = this.#failureOf(id, mark);
      return failure === undefined ? [] : `${id} (${failure})`;
    });
    return `Too many replicas cannot be replayed: ${failures.join(', ')}.`;
  }

  /** Returns the latest mark up to `atMs`. Throws if that one cannot be reached, rather than return an older state. */
  markFor(atMs: number): Mark {
    const { base, marks, cluster } = this.#options;
    const refuse = (reason: string): Error =>
      new Error(`Cannot reach ${formatTime(atMs)}. ${reason} ${this.describe()}`);
    if (!cluster.members.some(({ id, incarnation }) => isIn(base, id, incarnation)))
      throw refuse('The base is from another cluster, or all its replicas were replaced.');
    if (atMs < base.atMs) throw refuse(`The base was taken later, at ${formatTime(base.atMs)}.`);
    const mark = marks.findLast((candidate) => candidate.atMs <= atMs);
    if (!mark || mark.atMs < base.atMs)
      throw refuse(
        `No mark was taken between the base (${formatTime(base.atMs)}) and that time. Marks come from the setting markEverySeconds and from "quorate marks take".`,
      );
    const obstacle = this.obstacleTo(mark);
    if (obstacle === undefined) return mark;
    throw refuse(`The last mark before it is from ${formatTime(mark.atMs)}. ${obstacle}`);
  }

  /** Returns a sentence with the range of the marks that can be reached. */
  describe(): string {
    const reachable = this.#options.marks.filter((mark) => this.obstacleTo(mark) === undefined);
    const [first, last] = [reachable[0], reachable.at(-1)];
    if (!first || !last) return 'This base reaches no mark.';
    return first === last
      ? `This base reaches one mark, at ${formatTime(first.atMs)}.`
      : `This base reaches ${reachable.length} marks, from ${formatTime(first.atMs)} to ${formatTime(last.atMs)}.`;
  }

  #failureOf(id: string, mark: Mark): string | undefined {
    const isInMark = isIn(this.#options.base, id, mark.replicas[id]?.incarnation);
    return this.#failures.get(id) ?? (isInMark ? undefined : 'it did not take part in the mark');
  }

  /** Checks the system keyspaces, which hold the directory and the records of transactions. */
  #covers(sources: readonly ChangeSource[]): boolean {
    const { cluster } = this.#options;
    const ids = sources.map(({ id }) => id).join();
    const isEnough =
      this.#isEnough.get(ids) ??
      cluster.systemKeyspaces.every((keyspace) =>
        coversMajorities(cluster.repairView(keyspace), new Set(sources)),
      );
    this.#isEnough.set(ids, isEnough);
    return isEnough;
  }
}

function isIn({ replicas }: ClusterPosition, id: string, incarnation: string | undefined): boolean {
  return incarnation !== undefined && replicas[id]?.incarnation === incarnation;
}
