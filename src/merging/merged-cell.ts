import { unreplacedVersions, type Cell, type Sibling } from '../causality/cell.ts';
import { compareDots, type Dot } from '../causality/dot.ts';
import type { MergingDocument } from './document.ts';
import { joinAttempts } from './duplicates.ts';
import { fingerprintDocument, type DocumentFingerprints } from './fingerprints.ts';
import { withoutFormerRecords } from './generations.ts';
import { isDeletedOrExpired, lifetimeOf, type Lifetime } from './lifetime.ts';
import { inOrderOf } from './member-order.ts';
import { decodeDocument, hasInexactLists } from './stored-document.ts';
import { textOf, viewOf, type Node } from './view.ts';

/**
 * Returns the concurrent versions of a key, newest first. Both attempts of a duplicated write are included, because
 * each contains its own replica's state. Those of a former record under the same ID are not.
 */
export function versionsOf(cell: Cell): readonly Sibling[] {
  const versions = unreplacedVersions(cell);
  return versions.length === 1
    ? versions
    : withoutFormerRecords(versions).toSorted(
        (a, b) => b.writtenAtUs - a.writtenAtUs || compareDots(b.dot, a.dot),
      );
}

export function documentOf(
  versions: readonly Sibling[],
  { outcomes }: Pick<Cell, 'outcomes'> = {},
): MergingDocument {
  const removals = versions.flatMap(({ parts }) => parts?.removals ?? []);
  const joined = joinAttempts(versions.map(decodeDocument), outcomes, removals);
  const { restartedAtUs } = lifetimeOf(versions, outcomes);
  if (restartedAtUs === 0) return joined;
  // Resets are retained, because the totals they subtract from may still arrive.
  const parts = joined.parts.filter(
    ({ kind, dot }) => kind === 'taken' || dot.counter >= restartedAtUs,
  );
  return { ...joined, parts };
}

/**
 * Returns the merged document as one version, followed by the document as it would read if each losing write had won.
 * Returns nothing if the document is deleted or expired.
 */
export function mergedVersions(cell: Cell, nowMs: number): readonly Sibling[] {
  const versions = versionsOf(cell);
  const [newest, second] = versions;
  const lifetime = lifetimeOf(versions, cell.outcomes);
  if (!newest || isDeletedOrExpired(versions, lifetime, nowMs)) return [];
  if (!second && !newest.parts?.hasLost && !hasInexactLists(newest)) return versions;
  const { parts } = documentOf(versions, cell);
  const { root, lost } = viewOf(parts);
  if (!root) return [];
  const value = orderedText(root, versions);
  const merged = mergedVersion(newest, value, lifetime);
  const others = lost
    .slice(0, maxLosingVersions)
    .map((dot) => versionIfWon(merged, dot, { parts, versions }));
  const values = new Set([value]);
  return [
    merged,
    ...others.filter((version) => {
      const isNew = version.value !== null && !values.has(version.value);
      if (version.value !== null) values.add(version.value);
      return isNew;
    }),
  ];
}

/**
 * Reports whether the write that created the document's root object still stands. A deletion removes it, and edits
 * never write it again, so a document without it holds only the changes that were concurrent with a deletion.
 */
export function hasRoot({ parts }: Pick<MergingDocument, 'parts'>): boolean {
  return parts.some(({ at, kind }) => at === '' && kind === 'leaf');
}

/** Like `mergedVersions`, but a deletion wins over concurrent edits, which would otherwise leave a partial record. */
export function mergedRecord(cell: Cell, nowMs: number): readonly Sibling[] {
  const merged = mergedVersions(cell, nowMs);
  if (merged.length === 0) return merged;
  const versions = versionsOf(cell);
  // The first run describes the root, and is negative unless one leaf wrote it.
  const isPlain = versions.length === 1 && (versions[0]?.parts?.runs[0]?.[0] ?? 0) >= 0;
  return isPlain || hasRoot(documentOf(versions, cell)) ? merged : [];
}

function mergedVersion(newest: Sibling, value: string, { expiresAtMs }: Lifetime): Sibling {
  const { dot, writeId, writtenAtUs, transaction, isUnfinished } = newest;
  return {
    dot,
    writeId,
    writtenAtUs,
    value,
    ...(expiresAtMs && { expiresAtMs }),
    ...(transaction === undefined ? {} : { transaction }),
    ...(isUnfinished && { isUnfinished }),
  };
}

/** Only the latest losing writes are reported. */
const maxLosingVersions = 10;

function versionIfWon(
  merged: Sibling,
  dot: Dot,
  { parts, versions }: { parts: MergingDocument['parts']; versions: readonly Sibling[] },
): Sibling {
  const { root } = viewOf(parts, dot);
  return {
    ...merged,
    dot,
    writtenAtUs: dot.counter,
    value: root ? orderedText(root, versions) : null,
  };
}

/** Returns a text that has the member order of `document`, the join of `versions`; null if there is no value. */
export function memberOrderOf(
  versions: readonly Sibling[],
  document: MergingDocument,
): string | null {
  if (versions.length < 2) return versions[0]?.value ?? null;
  const { root } = viewOf(document.parts);
  return root ? orderedText(root, versions) : null;
}

function orderedText(root: Node, versions: readonly Sibling[]): string {
  return inOrderOf(
    textOf(root),
    versions.map(({ value }) => value),
  );
}

/** With `includes`, it summarizes only the paths that pass. */
export function documentFingerprints(
  cell: Cell,
  includes?: (at: string) => boolean,
): DocumentFingerprints {
  const { root } = viewOf(documentOf(versionsOf(cell), cell).parts);
  return fingerprintDocument(root && includes ? pruned(root, includes) : root);
}

function pruned(node: Node, includes: (at: string) => boolean): Node {
  const members = node.members.filter(({ at }) => includes(at));
  return { ...node, members: members.map((member) => pruned(member, includes)) };
}
