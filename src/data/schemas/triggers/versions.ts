/** Identifies and dates the states of a record, as the logs and reads show them. It does no I/O. */
import { hash } from 'node:crypto';
import {
  isTombstone,
  latestUs,
  pastOf,
  unreplacedVersions,
  visibleVersions,
  type Cell,
} from '../../../replication/causality/cell.ts';
import { includes, type VersionVector } from '../../../replication/causality/version-vector.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';

export interface Version {
  /** The same on every replica that has the same writes. Consensus rounds that write nothing leave it as it is. */
  readonly id: string;
  /** Unlike `id`, it differs if a write that has lost its consensus round is proposed again. */
  readonly proposal: string;
  /** The same as `id` if the record is deleted or has expired, and otherwise undefined. */
  readonly deletion: string | undefined;
  /** The time of the last write, consensus round or expiry, in Unix ms. */
  readonly changedAtMs: number;
}

/** The most by which the clocks of two gateways are taken to differ. */
export const maxSkewMs = 5_000;

/** Returns undefined if the key has never been written. */
export function versionOf(cell: Cell, nowMs: number): Version | undefined {
  const versions = visibleVersions(cell);
  if (versions.length === 0) return undefined;
  const pastUs = latestUs(pastOf(cell));
  let changedAtMs = pastUs / 1_000;
  const writes = versions.map((version) => {
    const { writeId, writtenAtUs, expiresAtMs = Infinity } = version;
    if (expiresAtMs <= nowMs) changedAtMs = Math.max(changedAtMs, expiresAtMs);
    return `${writeId} ${writtenAtUs} ${isTombstone(version, nowMs)}`;
  });
  // A write that two gateways have run can have two values, which both count in a merge.
  const values = new Set(unreplacedVersions(cell).map(({ value }) => value));
  const id = hash('sha1', [...writes, ...values].sort().join('\n'), 'base64');
  const deletion = versions.every((version) => isTombstone(version, nowMs)) ? id : undefined;
  return { id, proposal: `${id} ${pastUs}`, deletion, changedAtMs };
}

/** Returns true if `past` has these writes, or later ones that replace them. */
export function hasWrites(
  { conflicts }: Keyspace,
  past: VersionVector,
  seen: VersionVector,
): boolean {
  return policies[conflicts].isLww ? latestUs(past) >= latestUs(seen) : includes(past, seen);
}
