import type { KeyspaceCopiesFragment } from '../api/operations.generated.ts';
import { listFormat, plural } from '../ui/format.ts';

/** Where a keyspace's copies are. If it has regions, the replication factor is the sum of their copies. */
export type Copies = Pick<KeyspaceCopiesFragment, 'replicationFactor' | 'regions'>;

/** Sets the copies in one region. Zero removes the region. */
export function withRegion({ regions }: Copies, region: string, copies: number): Copies {
  const next = [...regions.filter((entry) => entry.region !== region), { region, copies }]
    .filter((entry) => entry.copies > 0)
    .toSorted((a, b) => (a.region < b.region ? -1 : 1));
  return { regions: next, replicationFactor: next.reduce((sum, entry) => sum + entry.copies, 0) };
}

export function describeCopies({ replicationFactor, regions }: Copies): string {
  const total = plural(replicationFactor, 'copy', 'copies');
  if (regions.length === 0) return total;
  return `${total} (${listFormat.format(regions.map(({ region, copies }) => `${copies} in ${region}`))})`;
}

/** Returns the input of `updateKeyspace`. An empty `regions` is sent only to remove regions. */
export function toCopiesInput(before: Copies, { replicationFactor, regions }: Copies) {
  if (regions.length > 0) return { regions };
  return before.regions.length > 0 ? { replicationFactor, regions } : { replicationFactor };
}

/** Describes a change and its effect on fault tolerance, for the user to confirm. */
export function describeCopiesChange(before: Copies, after: Copies): string {
  const tolerated = Math.floor((after.replicationFactor - 1) / 2);
  const effect =
    tolerated === 0
      ? 'QUORUM requests will fail if any replica of a key is down.'
      : `QUORUM requests will tolerate ${plural(tolerated, 'failed replica')}.`;
  const loss = after.replicationFactor === 1 ? ' If that replica is lost, so is its data.' : '';
  return `Each key goes from ${describeCopies(before)} to ${describeCopies(after)}. ${effect}${loss}`;
}
