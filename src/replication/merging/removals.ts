/**
 * Remembers which paths were unset while an earlier write can still be retried. Once such a path has a value again, the
 * parts alone do not show whether the retried value was unset or only replaced. See docs/internals/data-model.md.
 */
import type { Sibling } from '../causality/cell.ts';
import { compareDots, type Dot } from '../causality/dot.ts';
import type { Outcomes } from '../causality/outcomes.ts';
import type { Annotations, Removal } from '../causality/stored-parts.ts';
import { ancestorsOf, parentOf } from '../../base/json/pointer.ts';
import type { MergingDocument } from './document.ts';
import { fingerprintOf } from './fingerprints.ts';
import { kindOfPart } from './view.ts';
import { filterInSteps, forEachInSteps } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/** As many as a key has idempotency records. */
const maxPaths = 1_000;

/** Returns the removals to store with the version that continues `versions`. */
export function* nextRemovals(
  versions: readonly Sibling[],
  outcomes: Outcomes | undefined,
  write: { before: MergingDocument; after: MergingDocument; dot: Dot },
): Steps<Pick<Annotations, 'removals'>> {
  const earliest = new Map<string, number>();
  for (const { edited = [] } of outcomes?.values() ?? [])
    for (const [actor, counter] of edited)
      earliest.set(actor, Math.min(counter, earliest.get(actor) ?? Infinity));
  if (earliest.size === 0) return {};
  const inherited = versions.flatMap(({ parts }) => parts?.removals ?? []);
  const distinct = new Map(inherited.map((removal) => [JSON.stringify(removal), removal]));
  const latestIn = ({ seen }: Removal): number => Math.max(...Object.values(seen));
  const removals: Removal[] = [];
  let paths = 0;
  for (const removal of [
    yield* removalBy(write),
    ...[...distinct.values()].sort((a, b) => latestIn(b) - latestIn(a)),
  ]) {
    const count = removal.unset.length + removal.replaced.length;
    const isNeeded = [...earliest].some(([actor, counter]) => hasSeen(removal, { actor, counter }));
    if (count === 0 || !isNeeded || paths + count > maxPaths) continue;
    removals.push(removal);
    paths += count;
  }
  return removals.length > 0 ? { removals } : {};
}

function* removalBy({ before, after, dot }: Parameters<typeof nextRemovals>[2]): Steps<Removal> {
  const filled = yield* filledPaths(after);
  const isEmptied = (at: string) => !filled.has(at) && (at === '' || filled.has(parentOf(at)));
  const emptied = (yield* filterInSteps(yield* filledPaths(before), isEmptied)).slice(0, maxPaths);
  const objects = new Set<string>();
  yield* forEachInSteps(emptied.length > 0 ? after.parts : [], (part) => {
    if (part.kind === 'leaf' && compareDots(part.dot, dot) === 0) objects.add(part.at);
  });
  const isReplaced = (at: string): boolean => at !== '' && objects.has(parentOf(at));
  return {
    seen: Object.fromEntries(after.seen),
    unset: emptied.filter((at) => !isReplaced(at)).map(printOf),
    replaced: emptied.filter(isReplaced).map(printOf),
  };
}

function* filledPaths({ parts }: MergingDocument): Steps<ReadonlySet<string>> {
  const paths = new Set<string>();
  yield* forEachInSteps(parts, (part) => {
    if (!kindOfPart(part)) return;
    for (let { at } = part; !paths.has(at); at = at && parentOf(at)) paths.add(at);
  });
  return paths;
}

/** Returns a test of whether a path, or an ancestor, was removed in one of these ways after one of the attempts. */
export function removalTest(
  removals: readonly Removal[],
  ways: readonly ('unset' | 'replaced')[],
): (at: string, attempts: readonly Dot[]) => boolean {
  const byPrint = Map.groupBy(
    removals.flatMap((removal) =>
      ways.flatMap((way) => removal[way].map((print) => ({ print, removal }))),
    ),
    ({ print }) => print,
  );
  return (at, attempts) =>
    byPrint.size > 0 &&
    [at, ...ancestorsOf(at)]
      .flatMap((path) => byPrint.get(printOf(path)) ?? [])
      .some(({ removal }) => attempts.some((dot) => hasSeen(removal, dot)));
}

const printOf = (at: string): string => fingerprintOf(at, '');

function hasSeen({ seen }: Removal, { actor, counter }: Dot): boolean {
  return (seen[actor] ?? 0) >= counter;
}
