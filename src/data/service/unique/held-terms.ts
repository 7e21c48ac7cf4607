import type { Cell } from '../../../replication/causality/cell.ts';
import type { IndexDefinition } from '../../../replication/indexing/definition.ts';
import { parseValue, type SkipReason } from '../../../replication/indexing/encoding.ts';
import { uniqueTermsOf } from '../../../replication/indexing/terms.ts';
import { toEntry } from '../entry.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';

export interface HeldTerm {
  readonly index: IndexDefinition;
  readonly term: string;
  /** Infinity if the value never expires. */
  readonly expiresAtMs: number;
}

export interface HeldTerms {
  readonly terms: ReadonlyMap<string, HeldTerm>;
  /** Set if a value that has not expired has data that an index cannot hold. */
  readonly skipped: { readonly index: IndexDefinition; readonly reason: SkipReason } | undefined;
}

/** A keyspace and the unique indexes to enforce in it. */
export interface Constraints {
  readonly keyspace: Keyspace;
  readonly indexes: readonly IndexDefinition[];
}

/**
 * Returns the unique terms of a cell's committed values, including expired ones. A key in conflict holds those of all
 * its siblings. In a MERGE keyspace, only the merged document counts.
 */
export function heldTerms(
  { keyspace, indexes }: Constraints,
  cell: Cell,
  nowMs: number,
): HeldTerms {
  const { live } = toEntry(keyspace, '', { cell, nowMs: 0, ignoresLosers: true });
  const versions = policies[keyspace.conflicts].merges ? live.slice(0, 1) : live;
  const terms = new Map<string, HeldTerm>();
  let skipped: HeldTerms['skipped'];
  for (const { value, expiresAtMs = Infinity } of versions) {
    const parsed = parseValue(value ?? 'null');
    const add = (index: IndexDefinition): void => {
      for (const term of uniqueTermsOf(index, parsed)) {
        if (typeof term !== 'string')
          skipped ??= expiresAtMs > nowMs ? { index, ...term } : undefined;
        else if (expiresAtMs > (terms.get(term)?.expiresAtMs ?? 0))
          terms.set(term, { index, term, expiresAtMs });
      }
    };
    indexes.forEach(add);
  }
  return { terms, skipped };
}
