import { unreplacedVersions, type Cell, type Sibling } from '../causality/cell.ts';
import { compareDots, type Dot } from '../causality/dot.ts';
import { resetOf } from './counter.ts';
import type { MergingDocument, Part } from './document.ts';
import { joinAttempts } from './duplicates.ts';
import { fingerprintDocument, type DocumentFingerprints } from './fingerprints.ts';
import { formerEditRemover, withoutFormerRecords } from './generations.ts';
import { isDeletedOrExpired, lifetimeOf, type Lifetime } from './lifetime.ts';
import { orderOf } from './member-order.ts';
import { hasInexactLists } from './stored-document.ts';
import { listNodes, textOf, viewOf } from './view.ts';
import { resultOf } from '../../base/runtime/pauses.ts';
import { forEachInSteps, groupInSteps } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';
import { withEarliestTimes } from './renewal.ts';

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

const noDot: Dot = { actor: '', counter: 0 };

/** A write passes its own dot as `resetDot`, because a join would drop a part under a dot that others have seen. */
export function* documentOf(
  versions: readonly Sibling[],
  { outcomes }: Pick<Cell, 'outcomes'> = {},
  resetDot = noDot,
): Steps<MergingDocument> {
  const joined = yield* withEarliestTimes(yield* joinAttempts(versions, outcomes), versions);
  const { restartedAtUs } = lifetimeOf(versions, outcomes);
  const withoutFormer = formerEditRemover(versions);
  if (restartedAtUs === 0 && !withoutFormer) return joined;
  const parts: Part[] = [];
  yield* forEachInSteps(joined.parts, (part) => {
    // Resets are retained, because the totals they subtract from may still arrive.
    if (part.kind === 'taken') parts.push(part);
    else if (part.dot.counter >= restartedAtUs) parts.push(...(withoutFormer?.(part) ?? [part]));
  });
  const expired = versions.filter(({ writtenAtUs }) => writtenAtUs < restartedAtUs);
  return { ...joined, parts: [...parts, ...(yield* resetsOf(expired, resetDot))] };
}

/** Resets the counters of expired versions. A replica that missed their expiry has kept adding to the same totals. */
function* resetsOf(expired: readonly Sibling[], dot: Dot): Steps<readonly Part[]> {
  const { parts } = yield* joinAttempts(expired, undefined);
  const resets: Part[] = [];
  yield* forEachInSteps(yield* groupInSteps(parts, ({ at }) => at), ([at, removed]) => {
    // `resetOf` leaves out the total of its own actor, which may be that replica.
    for (const reset of resetOf({ at, dot: noDot }, removed, [])) resets.push({ ...reset, dot });
  });
  return resets;
}

/** Estimates the size of the input of a merge. */
export function documentChars({
  siblings,
}: {
  readonly siblings: readonly Pick<Sibling, 'value' | 'parts'>[];
}): number {
  let chars = 0;
  for (const { value, parts } of siblings)
    chars += (value?.length ?? 0) + charsPerPart * (parts?.more?.length ?? 0);
  return chars;
}

/** A stored part takes about as long as a member of this size. */
const charsPerPart = 8;

/** Only the latest losing writes are reported. */
const maxLosingVersions = 10;

/**
 * Returns the merged document as one version, followed by the document as it would read if each losing write had won.
 * Returns nothing if the document is deleted or expired.
 */
export function mergedVersions(
  cell: Cell,
  nowMs: number,
  { isRecord = false, maxLosers = maxLosingVersions } = {},
): readonly Sibling[] {
  const versions = versionsOf(cell);
  const [newest, second] = versions;
  const lifetime = lifetimeOf(versions, cell.outcomes);
  if (!newest || isDeletedOrExpired(versions, lifetime, nowMs)) return [];
  const isMerged = !second && !(newest.parts?.hasLost && maxLosers > 0) && !hasInexactLists(newest);
  const mayLackRoot = isRecord && (second !== undefined || !hasPlainRoot(newest));
  if (isMerged && !mayLackRoot) return versions;
  return resultOf({
    chars: documentChars(cell),
    inputs: [mergedVersions, cell, isRecord, maxLosers],
    *steps() {
      const { parts } = yield* documentOf(versions, cell);
      if (mayLackRoot && !hasRoot({ parts })) return [];
      if (isMerged) return versions;
      const ordered = orderOf(versions.map(({ value }) => value));
      const { text, lost } = yield* render(parts);
      if (text === undefined) return [];
      const merged = mergedVersion(newest, yield* ordered(text), lifetime);
      const all = [merged];
      for (const dot of lost.slice(0, maxLosers)) {
        const { text: ifWon } = yield* render(parts, dot);
        const value = ifWon && (yield* ordered(ifWon));
        if (value !== undefined && all.every((other) => other.value !== value))
          all.push({ ...merged, dot, writtenAtUs: dot.counter, value });
      }
      return all;
    },
  });
}

/** The first run describes the root, and is negative unless one leaf wrote it. */
function hasPlainRoot({ parts }: Sibling): boolean {
  return (parts?.runs[0]?.[0] ?? 0) >= 0;
}

/** Returns no nodes, so that their memory is free before the next step. */
function* render(
  parts: MergingDocument['parts'],
  preferred?: Dot,
): Steps<{ text: string | undefined; lost: readonly Dot[] }> {
  const { root, lost } = yield* viewOf(parts, preferred);
  return { text: root && (yield* textOf(root)), lost };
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
  return mergedVersions(cell, nowMs, { isRecord: true });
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

/** Returns a text that has the member order of `document`, the join of `versions`; null if there is no value. */
export function* memberOrderOf(
  versions: readonly Sibling[],
  document: MergingDocument,
): Steps<string | null> {
  if (versions.length < 2) return versions[0]?.value ?? null;
  const { text } = yield* render(document.parts);
  return text === undefined ? null : yield* orderOf(versions.map(({ value }) => value))(text);
}

/** With `includes`, it summarizes only the paths that pass. */
export function documentFingerprints(
  cell: Cell,
  includes?: (at: string) => boolean,
): DocumentFingerprints {
  return resultOf({
    chars: documentChars(cell),
    inputs: [documentFingerprints, cell, includes === undefined],
    *steps() {
      const { root } = yield* viewOf((yield* documentOf(versionsOf(cell), cell)).parts);
      return yield* fingerprintDocument(yield* listNodes(root, includes));
    },
  });
}
