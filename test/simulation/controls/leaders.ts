import { consensusRules, type ConsensusRules } from '../../../src/replication/paxos/proposer.ts';
import { isReservation } from '../../../src/replication/paxos/reservation.ts';
import { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import type { Replica, StoredCell, SwapRequest } from '../../../src/replication/replica/replica.ts';
import {
  acceptOfOldTerm,
  acceptOfOldTermAfterSwitch,
  unorderedAccept,
} from '../scripts/leaders.ts';
import { forgottenAccept } from '../scripts/paxos.ts';
import type { Control } from './controls.ts';
import { LyingLogs } from './settlement-links.ts';
import { believingFollowers, believingLeaders } from './stores.ts';

/** Keeps accepting the old leader's writes after promising a gateway that takes over the key. */
class LoyalReplica extends MemoryReplica {
  readonly #prepared = new Set<number>();

  override prepare(...[ref, ballot, options]: Parameters<Replica['prepare']>) {
    this.#prepared.add(ballot);
    return super.prepare(ref, ballot, options);
  }

  protected override mayAccept(row: StoredCell, request: SwapRequest): boolean {
    const isOrdered =
      isReservation(request.promises ?? 0) && !this.#prepared.has(request.next.context.get('pi')!);
    return (isOrdered && !isReservation(row.promised)) || super.mayAccept(row, request);
  }
}

const without = (rule: keyof ConsensusRules) => () => ({
  parts: { rules: { ...consensusRules, [rule]: false } },
});

export const leaderControls: readonly Control[] = [
  {
    name: 'a write of an old term is accepted',
    scenario: 'leader',
    script: acceptOfOldTerm,
    defects: () => ({ replica: (options) => new LoyalReplica(options) }),
  },
  {
    name: 'a leader that has not caught up goes on from its own row',
    scenario: 'leader',
    defects: without('catchUp'),
  },
  {
    name: 'a read asks the leader, and no majority whether it still is one',
    scenario: 'leader',
    defects: () => ({ store: believingLeaders }),
  },
  {
    name: 'followers are sent what the leader has not ordered',
    scenario: 'leader',
    script: unorderedAccept,
    defects: without('leaderFirst'),
  },
  {
    name: 'followers are sent what the leader has not ordered',
    scenario: 'leader-crowd',
    defects: without('leaderFirst'),
  },
  {
    name: 'a lost disk, or an older copy, is not noticed',
    scenario: 'leader-disks',
    script: forgottenAccept,
    defects: () => ({ unnoticed: true }),
  },
  {
    name: 'a write of an old term is accepted',
    scenario: 'leader-switched',
    script: acceptOfOldTermAfterSwitch,
    defects: () => ({ replica: (options) => new LoyalReplica(options) }),
  },
  {
    name: 'any follower is taken to be within the bound',
    scenario: 'followers',
    defects: () => ({ store: believingFollowers }),
  },
  {
    name: 'logs name another writer of every round',
    scenario: 'resolve-leader',
    defects: () => ({ link: (link) => new LyingLogs(link) }),
  },
];
