import type { SendQuery } from '../client/action.ts';
import type { RangeData } from './topology-format.ts';

type Ranges = readonly RangeData[];

export interface RangeRef {
  readonly keyspace: string;
  readonly tenant: string | undefined;
  /** The first key of the range. */
  readonly at: string;
}

/** For each range mutation, a predicate that is true once the change has started or finished. */
const appliedChecks = {
  splitRange: (ranges: Ranges, at: string) => ranges.some(({ from }) => from === at),
  mergeRange: (ranges: Ranges, at: string) =>
    ranges.length > 0 && !ranges.some(({ from }) => from === at),
  moveRange: (ranges: Ranges, at: string, to: readonly string[]) =>
    ranges.some(
      ({ from, replicas, movingTo }) =>
        from === at && to.every((id) => replicas.includes(id) || movingTo.includes(id)),
    ),
} as const;

/** Returns the `confirm` function for a range mutation. `fields` is the mutation's selection set. */
export function confirmRanges(
  mutation: keyof typeof appliedChecks,
  { keyspace, tenant, at, to = [] }: RangeRef & { readonly to?: readonly string[] },
  fields: string,
): (sendQuery: SendQuery) => Promise<{ ranges: Ranges } | undefined> {
  const query = `query ($keyspace: String, $tenant: String) {
    cluster { ranges(keyspace: $keyspace, tenant: $tenant) { ${fields} } } }`;
  return async (sendQuery) => {
    const { cluster } = await sendQuery<{ cluster: { ranges: Ranges } }>(query, {
      keyspace,
      tenant,
    });
    return appliedChecks[mutation](cluster.ranges, at, to) ? cluster : undefined;
  };
}
