import type { Cluster } from '../metadata/cluster/cluster.ts';
import { systemPlan } from '../metadata/system/system-keyspace.ts';
import type { Deps } from '../../replication/coordinator/deps.ts';
import type { PlacedKey } from '../../replication/coordinator/plan.ts';
import { queryReadQuorum } from '../../replication/coordinator/read/read.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';

/** A little more than two polls, which ask every member between them. */
const maxSilenceMs = 1_200;
const probeTimeoutMs = 2_000;

/** Checks that the topology record has not changed, without transferring it. Successive polls ask different members. */
export class RecordPoll {
  readonly #deps: Deps;
  readonly #cluster: Cluster;
  #turn = 0;

  constructor(deps: Deps, cluster: Cluster) {
    this.#deps = deps;
    this.#cluster = cluster;
  }

  /**
   * Returns true if a majority still holds the cell with this digest. A record that was chosen before the poll is on
   * one of them. It must not be used during a move, whose quorums are larger. Never rejects.
   */
  async confirms(key: PlacedKey, digest: bigint): Promise<boolean> {
    const { need, writeBack, startMs, deadlineMs } = systemPlan(this.#deps.clock, key);
    const at = (this.#turn = (this.#turn + need) % key.targets.length);
    const targets = [...key.targets.slice(at), ...key.targets.slice(0, at)];
    const round = await queryReadQuorum(
      this.#deps,
      { ...key, targets },
      {
        plan: { need, writeBack, startMs, deadlineMs },
        keys: 1,
        call: ({ replica }) => replica.readDigests([key.ref], { deadlineMs }),
      },
    ).catch(() => undefined);
    return round?.replies.every(({ reply }) => reply?.[0]?.digest === digest) === true;
  }

  /** A quorum avoids suspect, far and spare replicas, and an idle gateway may make no other call to them. */
  probeSilent({ ref }: PlacedKey): void {
    const options = { ...deadlineIn(this.#deps.clock, probeTimeoutMs), forRepair: true } as const;
    for (const replica of this.#cluster.replicas)
      if (replica.state !== 'DOWN' && !replica.hasRespondedWithin(maxSilenceMs))
        replica.readDigests([ref], options).catch(() => undefined);
  }
}
