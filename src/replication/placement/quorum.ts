export function majority(n: number): number {
  return Math.floor(n / 2) + 1;
}

/** Returns the number of replicas that overlaps with every majority. */
export function overlappingCount(n: number): number {
  return n - majority(n) + 1;
}

export interface Tally {
  readonly sent: number;
  readonly need: number;
  readonly acks: number;
  readonly faults: number;
}

export type QuorumVerdict = 'pending' | 'met' | 'unreachable';

/** Reports whether a round has its quorum, can still reach it, or never will. Modeled on etcd's `VoteResult`. */
export function verdict({ sent, need, acks, faults }: Tally): QuorumVerdict {
  if (acks >= need) return 'met';
  return sent - faults < need ? 'unreachable' : 'pending';
}
