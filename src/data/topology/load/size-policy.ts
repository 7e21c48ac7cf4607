import { compareKeys } from '../../../replication/placement/key-order.ts';
import type { Member } from '../../../replication/placement/membership.ts';
import { ringPositions, type RingPosition } from '../../../replication/placement/range-points.ts';
import type { CopyCounts } from '../../../replication/placement/regions.ts';
import type { Token } from '../../../replication/placement/token.ts';
import { Fullness, fullnessLevels, type ReplicaSizes } from './fullness.ts';
import { bestSplit, weightOf, type WeightedKey } from './split-key.ts';

export interface SizedKeyspace {
  readonly id: string;
  readonly tenant: string;
  readonly copies: CopyCounts;
  readonly isPartitioned: boolean;
  /** How many more ranges it may get. */
  readonly spareRanges: number;
  /** The bytes that its first change adds to the topology record; 0 if it is already listed there. */
  readonly listingBytes: number;
  /** The ranges that may move. */
  readonly ranges: readonly SizedRange[];
}

export interface SizedRange {
  readonly from: string;
  readonly point: Token;
  readonly replicas: readonly string[];
  /** Weighted by bytes, in key order. */
  readonly samples: readonly WeightedKey[];
}

export interface SizeLimits extends ReplicaSizes {
  readonly members: readonly Member[];
  readonly splitBytes: number;
  /** How much the topology record may grow. */
  readonly spareRecordBytes: number;
}

/** Splits a keyspace at each of `splits`, and then gives the range that starts at `from` another point. */
export interface SizeMove {
  readonly keyspace: string;
  readonly splits: readonly string[];
  readonly from: string;
  readonly point: Token;
}

/** A range, or a part that would be split off if it moved. */
interface Piece extends Pick<SizedRange, 'from' | 'samples'>, Pick<SizeMove, 'splits'> {
  readonly keyspace: SizedKeyspace;
  readonly bytes: number;
}

/** Pieces of one tenant that are on the same replicas, and move together. */
interface Bundle {
  /** The largest first. */
  readonly pieces: readonly Piece[];
  readonly copies: CopyCounts;
  readonly replicas: readonly string[];
  readonly bytes: number;
}

const { overfull, full, relieved } = fullnessLevels;
/** A receiver must end this far below the member that it relieves. */
const minRelief = 0.05;
/** Further copies of a bundle move along only if that relieves their members by this much. */
const copyCost = 0.1;
/** The fractions of a share below which a bundle is not divided, and not worth a move. */
const smallBundle = full - 1;
const tinyBundle = 0.002;
const maxBundlesPerChange = 100;
/** The size of a range in the topology record, without its key. */
const rangeEntryBytes = 80;

/**
 * Returns the moves of one topology change that relieves the overfull members.
 *
 * The fullest member gives up its largest bundle. One that no other member has room for is divided, first into its
 * ranges and then by splitting those, unless it is small. Small tenants therefore move last, and only as a whole.
 *
 * Repeated changes come to rest, because each move takes bytes from a member that was overfull, and makes none so.
 */
export function planSizeMoves(
  keyspaces: readonly SizedKeyspace[],
  limits: SizeLimits,
): readonly SizeMove[] {
  const fullness = new Fullness(limits, limits.splitBytes);
  const ids = limits.members.map(({ id }) => id);
  const givers = new Set(ids.filter((id) => fullness.of(id) > overfull));
  if (givers.size === 0) return [];
  const plan = new Plan(keyspaces, limits, fullness);
  // A change blocks other changes of ranges and copies, so it must end soon.
  let spareBytes = Math.max(limits.splitBytes, Math.min(...limits.shares.values()) / 2);
  for (let count = 0; count < maxBundlesPerChange && spareBytes > 0;) {
    const [giver] = [...givers].sort((a, b) => fullness.of(b) - fullness.of(a));
    if (giver === undefined || fullness.of(giver) <= relieved) break;
    const moved = plan.relieve(giver);
    if (moved) [count, spareBytes] = [count + 1, spareBytes - moved.bytes];
    else givers.delete(giver);
  }
  return plan.moves;
}

class Plan {
  readonly moves: SizeMove[] = [];
  readonly #limits: SizeLimits;
  readonly #fullness: Fullness;
  /** The bundles that have not moved. */
  readonly #bundles: Set<Bundle>;
  /** The ranges added to each keyspace that the plan changes. */
  readonly #added = new Map<SizedKeyspace, number>();
  #spareRecordBytes: number;

  constructor(keyspaces: readonly SizedKeyspace[], limits: SizeLimits, fullness: Fullness) {
    this.#limits = limits;
    this.#fullness = fullness;
    this.#spareRecordBytes = limits.spareRecordBytes;
    this.#bundles = new Set(bundlesOf(keyspaces).filter((bundle) => !this.#isTiny(bundle)));
  }

  /** Moves a bundle off the member and returns it, or undefined if none can move. */
  relieve(giver: string): Bundle | undefined {
    const queue = [...this.#bundles].filter(({ replicas }) => replicas.includes(giver));
    queue.sort((a, b) => a.bytes - b.bytes);
    for (let bundle = queue.pop(); bundle; bundle = queue.pop()) {
      const target = this.#findTarget(bundle, giver);
      if (target && this.#tryMove(bundle, target)) return bundle;
      if (bundle.bytes <= smallBundle * this.#fullness.scaleOf(giver)) continue;
      const parts = divide(bundle, this.#limits.splitBytes);
      if (parts.length > 0) this.#bundles.delete(bundle);
      for (const part of parts.filter((one) => !this.#isTiny(one))) {
        this.#bundles.add(part);
        queue.splice(queue.findLastIndex(({ bytes }) => bytes <= part.bytes) + 1, 0, part);
      }
    }
    return undefined;
  }

  #isTiny({ bytes, replicas }: Bundle): boolean {
    return replicas.every((id) => bytes < tinyBundle * this.#fullness.scaleOf(id));
  }

  /** Returns the position without `giver` that evens out the members most, among those that have room. */
  #findTarget({ bytes, replicas, copies }: Bundle, giver: string): RingPosition | undefined {
    const fullness = this.#fullness;
    const { members } = this.#limits;
    const limit = Math.min(full, fullness.of(giver) - minRelief);
    const takers = members.filter(
      ({ id }) => !replicas.includes(id) && fullness.of(id, bytes) <= limit,
    );
    if (takers.length === 0) return undefined;
    const costs = new Map([
      ...takers.map(({ id }) => [id, fullness.of(id, bytes) + copyCost] as const),
      ...replicas.map((id) => [id, id === giver ? Infinity : fullness.of(id)] as const),
    ]);
    let [best, lowest]: [RingPosition | undefined, number] = [undefined, Infinity];
    for (const position of ringPositions(members, copies)) {
      const cost = position.primaries.reduce((sum, id) => sum + (costs.get(id) ?? Infinity), 0);
      if (cost < lowest) [best, lowest] = [position, cost];
    }
    return best;
  }

  /** Returns false if the move would need too many ranges, or too much of the topology record. */
  #tryMove(bundle: Bundle, { point, primaries }: RingPosition): boolean {
    const { pieces } = bundle;
    const addedTo = (keyspace: SizedKeyspace): number => this.#added.get(keyspace) ?? 0;
    const unlisted = new Set(
      pieces.flatMap(({ keyspace }) => (this.#added.has(keyspace) ? [] : keyspace)),
    );
    const growth = [
      ...[...unlisted].map(({ listingBytes }) => listingBytes),
      ...pieces.flatMap(({ splits }) => splits.map((at) => at.length + rangeEntryBytes)),
    ].reduce((sum, bytes) => sum + bytes, 0);
    const fits = ({ keyspace, splits }: Piece): boolean =>
      addedTo(keyspace) + splits.length <= keyspace.spareRanges;
    if (growth > this.#spareRecordBytes || !pieces.every(fits)) return false;
    this.#spareRecordBytes -= growth;
    for (const { keyspace, from, splits } of pieces) {
      this.#added.set(keyspace, addedTo(keyspace) + splits.length);
      this.moves.push({ keyspace: keyspace.id, splits, from, point });
    }
    this.#fullness.move(bundle.bytes, bundle.replicas, primaries);
    return this.#bundles.delete(bundle);
  }
}

function bundlesOf(keyspaces: readonly SizedKeyspace[]): readonly Bundle[] {
  const all = keyspaces.flatMap((keyspace) => {
    const owner = `${keyspace.tenant} ${JSON.stringify(keyspace.copies)}`;
    return keyspace.ranges.map((range) => ({ keyspace, range, name: `${owner} ${range.point}` }));
  });
  return [...Map.groupBy(all, ({ name }) => name).values()].map((group) =>
    bundleOf(
      { copies: group[0]?.keyspace.copies ?? 0, replicas: group[0]?.range.replicas ?? [] },
      group.map(({ keyspace, range }) => pieceOf(keyspace, range.from, range.samples, [])),
    ),
  );
}

/** Separates the largest piece from the others, or splits the only one. Returns nothing if that is impossible. */
function divide(bundle: Bundle, splitBytes: number): readonly Bundle[] {
  const [largest, ...others] = bundle.pieces;
  if (!largest) return [];
  if (others.length > 0) return [bundleOf(bundle, [largest]), bundleOf(bundle, others)];
  const { keyspace, from, samples, splits } = largest;
  const maxValueWeight = keyspace.isPartitioned ? splitBytes : undefined;
  const at = bestSplit(samples, { maxValueWeight })?.at;
  if (at === undefined) return [];
  const middle = samples.findIndex(({ key }) => compareKeys(key, at) >= 0);
  const [start, end] = [splits.filter((key) => key === from), splits.filter((key) => key !== from)];
  return [
    pieceOf(keyspace, from, samples.slice(0, middle), [...start, at]),
    pieceOf(keyspace, at, samples.slice(middle), [at, ...end]),
  ].map((half) => bundleOf(bundle, [half]));
}

function pieceOf(
  keyspace: SizedKeyspace,
  from: string,
  samples: readonly WeightedKey[],
  splits: readonly string[],
): Piece {
  return { keyspace, from, samples, splits, bytes: weightOf(samples) };
}

function bundleOf(
  { copies, replicas }: Pick<Bundle, 'copies' | 'replicas'>,
  pieces: readonly Piece[],
): Bundle {
  const bytes = pieces.reduce((sum, piece) => sum + piece.bytes, 0);
  return { copies, replicas, bytes, pieces: pieces.toSorted((a, b) => b.bytes - a.bytes) };
}
