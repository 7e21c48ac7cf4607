import {
  lastWriteWins,
  keepSiblings,
  regionalLastWriteWins,
  type Convergence,
} from '../../replication/causality/convergence.ts';

/** Defines how a keyspace handles concurrent versions. */
export interface Policy extends Convergence {
  /** True if a replica mints a dot for each write; false if the gateway assigns an LWW timestamp. */
  readonly mintsDots: boolean;
  /** Whether LINEARIZABLE is supported. Under LWW, a confirmed write could be lost silently. */
  readonly consensus: boolean;
  /** Whether values are CRDT documents whose concurrent versions merge on read (src/replication/merging). */
  readonly merges: boolean;
}

export const policies = {
  SIBLINGS: { ...keepSiblings, mintsDots: true, consensus: true, merges: false },
  MERGE: { ...keepSiblings, mintsDots: true, consensus: true, merges: true },
  LAST_WRITE_WINS: { ...lastWriteWins, mintsDots: false, consensus: false, merges: false },
} as const satisfies Record<string, Policy>;

export type PolicyName = keyof typeof policies;

export function convergenceOf(keyspace: { conflicts: PolicyName; regions?: unknown }): Convergence {
  const policy = policies[keyspace.conflicts];
  return policy.isLww && keyspace.regions ? regionalLastWriteWins : policy;
}
