/** Decides what a cascade does with a parent and a child. It does no I/O. See docs/internals/cascades.md. */
import { hash } from 'node:crypto';
import { unreplacedVersions, type Sibling } from '../../../replication/causality/cell.ts';
import { hasPendingResolution } from '../../../replication/causality/outcomes.ts';
import { mergedRecord } from '../../../replication/merging/merged-cell.ts';
import { deletesValue } from '../../../replication/coordinator/write/empty-deletions.ts';
import { isInConflict } from '../../service/entry.ts';
import { policies } from '../../metadata/policies.ts';
import type { Entry } from '../../service/store.ts';
import { isReuseMarker } from '../../service/write/generated-ids.ts';
import { idIn, type Link } from '../../metadata/keyspaces/link.ts';

/** Returns true if someone deleted the parent while the link existed. False if it is only absent, or has expired. */
export function isDeleted({ sinceMs }: Link, parent: Entry): boolean {
  const { cell, live } = parent;
  // A deletion that is being resolved may still be fenced.
  if (live.length > 0 || hasPendingResolution(cell) || movedRecord(parent)) return false;
  return unreplacedVersions(cell).some(
    (version) => version.writtenAtUs >= sinceMs * 1_000 && deletesRecord(version),
  );
}

/** False for the tombstone of a key that had no value, and for the one that an import stores before its record. */
function deletesRecord(version: Sibling): boolean {
  return deletesValue(version) && !isReuseMarker(version.writeId);
}

/** Returns the ID in each of the child's versions, or undefined for a version without one. */
export function parentsOf({ field }: Link, child: Entry): readonly (string | undefined)[] {
  const { keyspace, live } = child;
  // The merged document comes first, followed by the variants that lost.
  const versions = policies[keyspace.conflicts].merges ? live.slice(0, 1) : live;
  return versions.map((version) => idIn(keyspace, field, version));
}

/** Returns false if changing the child would discard a sibling that does not belong to the deleted parent. */
export function followsParent(link: Link, child: Entry, parent: string): boolean {
  if (link.action === 'SET_NULL' && isInConflict(child)) return false;
  const parents = parentsOf(link, child);
  return parents.length > 0 && parents.every((id) => id === parent);
}

/** Returns the end of the write ID of a cascade's write, which names the parent. Gateways below level 12 read it too. */
export function cascadeSuffix(field: string, parent = ''): string {
  return `-cascade-${hash('sha256', parent).slice(0, 16)}-${field}`;
}

function cascadeFieldOf(writeId: string): string | undefined {
  return /-cascade-\w{16}-(\w+)$/.exec(writeId)?.[1];
}

/**
 * Returns the record if a cascade deleted it while a gateway below level 12 moved it to another parent. In a MERGE model
 * the deletion wins, but the move's version stays in the cell, and holds the whole record even if it has expired.
 */
export function movedRecord({ keyspace, cell, live }: Entry): Sibling | undefined {
  if (live.length > 0 || !policies[keyspace.conflicts].merges) return undefined;
  const versions = unreplacedVersions(cell);
  const siblings = versions.filter(({ value }) => value !== null);
  if (siblings.length === 0 || siblings.length === versions.length) return undefined;
  const [record] = mergedRecord({ ...cell, siblings }, -Infinity);
  if (!record) return undefined;
  const hasLeft = ({ writeId }: Sibling): boolean => {
    const field = cascadeFieldOf(writeId);
    if (field === undefined) return false;
    return !writeId.endsWith(cascadeSuffix(field, idIn(keyspace, field, record)));
  };
  return versions.every((version) => version.value !== null || hasLeft(version))
    ? record
    : undefined;
}

/** Returns the parent that a move gave the child, if the move has lost a conflict with null. */
export function lostMove({ field, action }: Link, { keyspace, live }: Entry): string | undefined {
  if (action !== 'SET_NULL' || live.length < 2 || !policies[keyspace.conflicts].merges)
    return undefined;
  const [current, ...losers] = live.map((version) => idIn(keyspace, field, version));
  return current === undefined ? losers.find((id) => id !== undefined) : undefined;
}

/** Returns true if a cascade's write has overridden a move that ran without consensus. */
export function overridesMove(link: Link, child: Entry): boolean {
  if (movedRecord(child)) return true;
  const isByCascade = ({ writeId }: Sibling) => cascadeFieldOf(writeId) === link.field;
  return lostMove(link, child) !== undefined && child.cell.siblings.some(isByCascade);
}
