/** Keeps apart the records that have had one ID. See docs/internals/access-rules.md. */
import type { Sibling } from '../causality/cell.ts';
import { compareDots, type Dot } from '../causality/dot.ts';
import type { Generation } from '../causality/stored-parts.ts';
import { covers, emptyVector, type VersionVector } from '../causality/version-vector.ts';
import { findChanged } from '../../base/json/equal.ts';
import { withoutIncrementsBefore } from './counter-history.ts';
import type { Part } from './document.ts';
import { seenBy } from './stored-document.ts';

/**
 * Removes the versions of the ID's former records. Such a version was written without knowledge of the latest creation,
 * and differs from the new record in a fixed field. If that record is deleted, every such version counts as different.
 */
export function withoutFormerRecords(versions: readonly Sibling[]): readonly Sibling[] {
  const created = latestCreation(versions);
  if (!created) return versions;
  const current = versions.filter((version) => hasCreation(version, created));
  const record = current.find(({ value }) => value !== null)?.value;
  return versions.filter((version) => {
    const { value, past = emptyVector } = version;
    // A version that an older gateway wrote names no creation, but its context shows whether it has seen this one.
    if (value === null || current.includes(version) || covers(past, created)) return true;
    const names = fixedNames([version, ...current]);
    return record ? findChanged(names, record, value) === undefined : names.length === 0;
  });
}

/**
 * Returns a function that removes from a part what is older than the record, unless the record has seen it. That belongs
 * to a deleted record. A later edit may be meant for the new one, even if its replica still held the former.
 */
export function formerEditRemover(
  versions: readonly Sibling[],
): ((part: Part) => readonly Part[]) | undefined {
  if (versions.length < 2) return undefined;
  const [created, startedAtUs] = [latestCreation(versions), latestStart(versions)];
  if (!created || !startedAtUs) return undefined;
  const contexts = versions.map(seenBy);
  const current = contexts.filter((seen) => covers(seen, created));
  const former = contexts.filter((seen) => !covers(seen, created));
  return (part) => {
    const isIn = (seen: VersionVector): boolean => covers(seen, part.dot);
    if (part.dot.counter < startedAtUs && !current.some(isIn)) return [];
    // Even if the record has seen this total, the join may have taken the copy of a former version.
    return part.kind === 'total' && former.some(isIn)
      ? withoutIncrementsBefore(part, startedAtUs)
      : [part];
  };
}

interface Creation {
  readonly dot: Dot;
  /** False if the write may restore the former record. */
  readonly isNew: boolean;
}

/** Returns the generation of a version that continues `versions`, or that creates the record again. */
export function nextGeneration(
  versions: readonly Sibling[],
  { fixedFields, created }: { fixedFields: readonly string[]; created: Creation | undefined },
): Generation {
  // A field that a push has released stays listed, because edits that relied on it may be part of the document.
  const fixed = created ? fixedFields : [...new Set([...fixedNames(versions), ...fixedFields])];
  const dot = created?.dot ?? latestCreation(versions);
  const startedAtUs = created?.isNew ? created.dot.counter : latestStart(versions);
  return {
    ...(fixed.length > 0 && { fixed }),
    ...(dot && { created: dot }),
    ...(startedAtUs > 0 && { startedAtUs }),
  };
}

/** Returns the time of the latest creation that reused the ID, or 0. */
export function latestStart(versions: readonly Sibling[]): number {
  return versions.reduce((latest, { parts }) => Math.max(latest, parts?.startedAtUs ?? 0), 0);
}

function latestCreation(versions: readonly Sibling[]): Dot | undefined {
  let latest: Dot | undefined;
  for (const { parts } of versions)
    if (parts?.created && (!latest || compareDots(parts.created, latest) > 0))
      latest = parts.created;
  return latest;
}

function hasCreation({ parts }: Sibling, created: Dot): boolean {
  return parts?.created !== undefined && compareDots(parts.created, created) === 0;
}

function fixedNames(versions: readonly Sibling[]): readonly string[] {
  return versions.flatMap(({ parts }) => parts?.fixed ?? []);
}
