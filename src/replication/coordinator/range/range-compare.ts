import type { DivergentKey, ReplicaCopy } from '../../repair/read-repair.ts';
import {
  SharedPages,
  type PageDigest,
  type ScanPage,
  type StoredCell,
} from '../../replica/replica.ts';
import type { Deps } from '../deps.ts';
import type { Target } from '../plan.ts';
import { END, PageOrder, type ScanMark } from './range-order.ts';
import type { PlacedRange } from './placed-range.ts';
import { isWorthComparing } from '../read/read.ts';
import { RangeSource, type FetchOptions } from './range-source.ts';
import { finishRound } from '../finish-round.ts';

type Page = Pick<ScanPage, 'cells' | 'exhausted'>;

/** Returns the replicas that sent only a digest, which differs from that of the returned page. */
export function differingTargets(
  sources: readonly RangeSource[],
  returned: PageDigest,
): readonly Target[] {
  return sources
    .filter(
      ({ hasDigestOnly, sum, state }) =>
        hasDigestOnly && state !== 'FAILED' && !isSameDigest(sum, returned),
    )
    .map(({ target }) => target);
}

/** Also compares `exhausted`, because a final page and a non-final one can have the same rows. */
export function isSameDigest(a: PageDigest | undefined, b: PageDigest): boolean {
  return a?.sum === b.sum && a.exhausted === b.exhausted;
}

/**
 * Finds the keys on which `others` differ from the returned page, for background read repair. It refetches their first
 * pages, because their in-flight calls may be for later ones.
 */
export async function differingKeys(
  deps: Pick<Deps, 'clock' | 'consensus'>,
  placed: PlacedRange,
  args: {
    readonly returned: Page;
    readonly holders: readonly RangeSource[];
    readonly others: readonly Target[];
    readonly reverse: boolean;
    readonly options: FetchOptions;
  },
): Promise<readonly DivergentKey[]> {
  const { returned, holders, others, reverse, options } = args;
  const order = new PageOrder(reverse);
  const scanOptions = { reverse, shared: new SharedPages(), trims: true };
  const sources = others.map((target) => new RangeSource(target, placed, scanOptions));
  const usable = sources.filter(({ state }) => state !== 'FAILED');
  await Promise.all(usable.map((source) => source.fetch(options)));
  const unlisted = new Set<string>();
  const differing = usable.flatMap(({ firstPage, target: { replica } }) => {
    if (!firstPage) return [];
    return differences(returned, firstPage, order).flatMap(({ key, stored, other }) => {
      if (!stored || !other) {
        unlisted.add(key);
        return [];
      }
      const copies = [
        ...holders.map(({ target }) => ({ store: target.replica, stored })),
        { store: replica, stored: other },
      ];
      return [{ request: repairRequestFor(deps, placed, key), copies }];
    });
  });
  return [...differing, ...(await compareUnlistedKeys(deps, placed, [...unlisted], options))];
}

/** The maximum number of unlisted keys to compare after one page. */
const maxComparedKeys = 250;

/** Reads keys that only some replicas listed from all of their primaries, and returns those that differ. */
export async function compareUnlistedKeys(
  deps: Pick<Deps, 'clock' | 'consensus'>,
  placed: PlacedRange,
  unlisted: readonly string[],
  { deadlineMs }: Pick<FetchOptions, 'deadlineMs'>,
): Promise<readonly DivergentKey[]> {
  const keys = unlisted.slice(0, maxComparedKeys);
  const { tenant, storageName, epoch } = placed;
  const copiesByKey = new Map<string, ReplicaCopy[]>(keys.map((key) => [key, []]));
  const reads = placed.targets.filter(isWorthComparing).map(async ({ replica }) => {
    const ownedKeys = keys.filter((key) => placed.primariesOf(key).includes(replica.id));
    if (ownedKeys.length === 0) return;
    const refs = ownedKeys.map((key) => ({ tenant, storageName, key, epoch }));
    const cells = await replica.readMany(refs, { deadlineMs }).catch(() => []);
    cells.forEach((stored, index) =>
      copiesByKey.get(ownedKeys[index] ?? '')?.push({ store: replica, stored }),
    );
  });
  await Promise.all(reads);
  return [...copiesByKey].flatMap(([key, keyCopies]) =>
    keyCopies.every(({ stored }) => stored.digest === keyCopies[0]?.stored.digest)
      ? []
      : [{ request: repairRequestFor(deps, placed, key), copies: keyCopies }],
  );
}

function repairRequestFor(
  deps: Pick<Deps, 'clock' | 'consensus'>,
  placed: PlacedRange,
  key: string,
): DivergentKey['request'] {
  const placedKey = placed.placeKey(key);
  return { ...placedKey, settle: (above) => finishRound(deps, placedKey, { above }) };
}

/**
 * Returns the keys on which two pages differ, within the range that both cover. A side is undefined if it does not list
 * the key.
 */
export function differences(
  returned: Page,
  otherPage: Page,
  order: PageOrder,
): readonly { key: string; stored: StoredCell | undefined; other: StoredCell | undefined }[] {
  const [returnedCells, otherCells] = [byKey(returned), byKey(otherPage)];
  const ends: readonly (ScanMark | undefined)[] = [endOf(returned), endOf(otherPage)];
  return [...new Set([...returnedCells.keys(), ...otherCells.keys()])].flatMap((key) => {
    const [stored, other] = [returnedCells.get(key), otherCells.get(key)];
    const isBeyondEnd = ends.some((end) => end === undefined || order.compareMarks(key, end) > 0);
    return isBeyondEnd || stored?.digest === other?.digest ? [] : [{ key, stored, other }];
  });
}

function byKey({ cells }: Page): ReadonlyMap<string, StoredCell> {
  return new Map(cells.map(({ key, stored }) => [key, stored]));
}

function endOf({ cells, exhausted }: Page): ScanMark | undefined {
  return exhausted ? END : cells.at(-1)?.key;
}
