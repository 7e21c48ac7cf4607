import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import { badInput } from '../../../base/errors.ts';
import type { TopologyManager } from '../topology-manager.ts';
import { reinstate, relieve } from './election.ts';

export interface LeadersView {
  readonly term: number;
  readonly replicas: readonly {
    readonly id: string;
    /** Partitions that the replica leads, across all LEADER keyspaces. */
    readonly partitions: number;
    readonly away: boolean;
    readonly moved: boolean;
  }[];
}

interface LeaderAdministrationDeps {
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly manager: TopologyManager;
}

/** The operator API for inspecting leaders and draining them from a replica before maintenance. */
export class LeaderAdministration {
  readonly #deps: LeaderAdministrationDeps;

  constructor(deps: LeaderAdministrationDeps) {
    this.#deps = deps;
  }

  async view(): Promise<LeadersView> {
    const { cluster, directory, manager } = this.#deps;
    const keyspaces = (await directory.all()).filter(({ replication }) => replication === 'LEADER');
    const partitionsLed = new Map<string, number>();
    for (const keyspace of keyspaces)
      for (const id of cluster.leadersOf(keyspace))
        partitionsLed.set(id, (partitionsLed.get(id) ?? 0) + 1);
    const { leaders } = manager;
    return {
      term: cluster.leaderTable.termIn(cluster.topology),
      replicas: cluster.members.map(({ id }) => ({
        id,
        partitions: partitionsLed.get(id) ?? 0,
        away: leaders.away.includes(id),
        moved: leaders.relieved.some(({ replica }) => replica === id),
      })),
    };
  }

  /** Moves all leadership off `from` until `reinstate` is called. Throws BAD_USER_INPUT or a consensus error. */
  async move(from: string, to: string | undefined): Promise<LeadersView> {
    const members = this.#requireMember(from, 'from');
    if (to !== undefined) this.#requireMember(to, 'to');
    if (to === from) throw badInput(`Cannot move the leaders of "${from}" to itself.`, 'to');
    await this.#deps.manager.changeLeaders((record) => {
      const ineligible = [from, ...record.away, ...record.relieved.map(({ replica }) => replica)];
      if ((to === undefined ? members : [to]).some((id) => !ineligible.includes(id)))
        return relieve(record, { replica: from, to });
      const target = to === undefined ? 'every other replica' : `"${to}"`;
      const problem = `Cannot move the leaders of "${from}": ${target} is unavailable or has had its own leaders moved.`;
      throw badInput(problem, to === undefined ? 'from' : 'to');
    });
    return this.view();
  }

  /** Lets a replica lead again. Throws the same errors as `move`. */
  async reinstate(to: string): Promise<LeadersView> {
    this.#requireMember(to, 'to');
    await this.#deps.manager.changeLeaders((record) => reinstate(record, to));
    return this.view();
  }

  #requireMember(id: string, field: string): readonly string[] {
    const members = this.#deps.cluster.members.map((member) => member.id);
    if (members.includes(id)) return members;
    throw badInput(
      `Replica "${id.slice(0, 64)}" is not a cluster member. Members: ${members.join(', ')}.`,
      field,
    );
  }
}
