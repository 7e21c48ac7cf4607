import type { Sibling } from '../causality/cell.ts';
import { compareDots, formatDot, PI, type Dot } from '../causality/dot.ts';
import type { Annotations, StoredParts } from '../causality/stored-parts.ts';
import { withDot, emptyVector, type VersionVector } from '../causality/version-vector.ts';
import type { MergingDocument, Part } from './document.ts';
import { parseTreeInSteps } from '../../base/json/tree.ts';
import { forEachLeaf } from './leaves.ts';
import { listNodes, textOf, viewOf } from './view.ts';
import { filterInSteps, forEachInSteps, mapInSteps } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/**
 * The actor of document parts written by consensus. Parts cannot use the version's own dot, which a re-tag changes. A
 * version lists this actor's latest dot in its `past`.
 */
export const CONSENSUS_ACTOR = 'round';

/** Returns the context that covers a version and what its writer had seen. */
export function seenBy({ dot, earlier = [], past = emptyVector }: Sibling): VersionVector {
  return [dot, ...earlier].reduce(withDot, past);
}

/** Decodes a version into a document that has seen the version and its writer's context. */
export function* decodeDocument(version: Sibling): Steps<MergingDocument> {
  const { value, parts: stored } = version;
  const seen = seenBy(version);
  const ownDot = ownDotOf(version);
  const parts: Part[] = yield* mapInSteps(stored?.more ?? [], (part) =>
    fromStoredPart(part as StoredPart, stored),
  );
  if (value === null) return { parts, seen };
  const writes = writesOf(stored);
  yield* forEachLeaf('', yield* parseTreeInSteps(value), (at, text) => {
    const write = stored ? writes.next().value : ownDot;
    if (write) parts.push({ at, dot: write, kind: 'leaf', text });
  });
  return { parts, seen };
}

/** A renewed version's parts keep its first dot. Parts written by consensus use `CONSENSUS_ACTOR`. */
export function ownDotOf({ dot, earlier, past }: Sibling): Dot {
  const round = dot.actor === PI ? past?.get(CONSENSUS_ACTOR) : undefined;
  return round === undefined ? (earlier?.[0] ?? dot) : { actor: CONSENSUS_ACTOR, counter: round };
}

/** Yields the dot of each node of the value in order, or undefined for a node described in `more`. */
export function* writesOf(stored: StoredParts | undefined): Generator<Dot | undefined, undefined> {
  for (const [write, count] of stored?.runs ?? []) {
    const dot = dotAt(stored, write);
    for (let remaining = count; remaining > 0; remaining -= 1) yield dot;
  }
  return undefined;
}

function dotAt(stored: StoredParts | undefined, write: number): Dot | undefined {
  const [actor, counter] = stored?.dots[write] ?? [];
  return actor === undefined || counter === undefined ? undefined : { actor, counter };
}

/** Encodes a document as a version's `value` and `parts`. `value` is null if the document has no content. */
export function* encodeDocument(
  { parts }: Pick<MergingDocument, 'parts'>,
  ownDot: Dot,
  annotations: Annotations = {},
): Steps<Pick<Sibling, 'value' | 'parts'>> {
  const { root, lost } = yield* viewOf(parts);
  const dots = new Map<string, { readonly index: number; readonly dot: Dot }>();
  const indexOf = (dot: Dot): number => {
    const name = formatDot(dot);
    const entry = dots.get(name) ?? { index: dots.size, dot };
    dots.set(name, entry);
    return entry.index;
  };
  const plain = new Set<Part>();
  const runs: [number, number][] = [];
  yield* forEachInSteps(yield* listNodes(root), (node) => {
    const [first, second] = node.parts;
    // A leaf that lost to the members of an object is not in the value, so it must go into `more`.
    const isPlain = first !== undefined && first === node.base && !second && !first.isContested;
    if (isPlain) plain.add(first);
    const write = isPlain ? indexOf(first.dot) : -1;
    const last = runs.at(-1);
    if (last?.[0] === write) last[1] += 1;
    else runs.push([write, 1]);
  });
  const others = yield* filterInSteps(parts, (part) => !plain.has(part));
  const more = yield* mapInSteps(others, (part) => toStoredPart(part, indexOf));
  const [first] = runs;
  const isOwn = runs.length === 1 && first?.[0] === 0 && areAllSameDot(dots.values(), ownDot);
  const value = root ? yield* textOf(root) : null;
  const isAnnotated = annotations.created ?? annotations.required ?? annotations.removals;
  if (more.length === 0 && (isOwn || !root) && !isAnnotated) return { value };
  const stored: StoredParts = {
    dots: [...dots.values()].map(({ dot }) => [dot.actor, dot.counter]),
    runs,
    ...(more.length > 0 ? { more } : {}),
    ...(lost.length > 0 ? { hasLost: true } : {}),
    ...(more.some(changesList) ? { exactLists: true } : {}),
    ...annotations,
  };
  return { value, parts: stored };
}

/** Reports whether an older gateway wrote this version, so that its lists must be rendered again from its parts. */
export function hasInexactLists({ parts }: Sibling): boolean {
  const more = (parts?.more ?? []) as readonly StoredPart[];
  return !parts?.exactLists && more.some(changesList);
}

export function hasContestedLeaf({ parts }: Sibling): boolean {
  return ((parts?.more ?? []) as readonly StoredPart[]).some((part) => 'isContested' in part);
}

/** Returns the paths of the numbers in a version that have been incremented. */
export function countedPaths({ parts }: Sibling): readonly string[] {
  const more = (parts?.more ?? []) as readonly StoredPart[];
  return more.flatMap(({ kind, at }) => (kind === 'total' || kind === 'once' ? at : []));
}

function changesList({ kind }: StoredPart): boolean {
  return kind === 'element' || kind === 'gone' || kind === 'order';
}

function areAllSameDot(dots: Iterable<{ readonly dot: Dot }>, ownDot: Dot): boolean {
  return [...dots].every(({ dot }) => compareDots(dot, ownDot) === 0);
}

/** `by` is an index into `StoredParts.dots`. */
type StoredPart = Omit<Part, 'dot'> & { readonly by: number };

function toStoredPart({ dot, ...content }: Part, indexOf: (dot: Dot) => number): StoredPart {
  return { by: indexOf(dot), ...content };
}

function fromStoredPart({ by, ...content }: StoredPart, stored: StoredParts | undefined): Part {
  const dot = dotAt(stored, by);
  if (!dot) throw new Error('Stored document is malformed: a part refers to an unknown dot.');
  return { ...content, dot } as Part;
}
