import { hash } from 'node:crypto';
import { memoize } from '../../base/runtime/memoize.ts';
import { sharesOf, type Share } from './counter.ts';
import { isCountable } from './decimal.ts';
import { elementsInSteps } from '../../base/json/tree.ts';
import type { Node } from './view.ts';
import { addToGroup, forEachInSteps, isStepOver, mapInSteps } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/**
 * A compact summary of the document that a client read, carried in its causal context. A later `put` is compared with
 * it to find what the client changed.
 */
export interface DocumentFingerprints {
  /** The concatenated fingerprints of every path and set element, each `fingerprintChars` long. */
  readonly prints: string;
  /** Counter values by path. */
  readonly counts: Readonly<Record<string, string>>;
  /**
   * For each actor, its `Share` of each counter, in the order of `counts`: "5,,3 2". An older gateway's context has
   * none.
   */
  readonly shares?: Readonly<Record<string, string>>;
}

/** The summary of an absent, deleted or expired document. */
export const noFingerprints: DocumentFingerprints = { prints: '', counts: {} };

/** 48 bits. Even with a million changed paths, the chance of missing a change is about one in 300 million. */
const fingerprintChars = 8;

/** Summarizes the nodes of a document, in the order of `listNodes`. */
export function* fingerprintDocument(nodes: readonly Node[]): Steps<DocumentFingerprints> {
  const prints: string[] = [];
  const counts: Record<string, string> = {};
  const counters: ReadonlyMap<string, Share>[] = [];
  const actors = new Set<string>();
  for (const node of nodes) {
    prints.push(fingerprintOf(node.at, node.kind === 'object' ? '{}' : node.text));
    if (isCounter(node)) {
      counts[node.at] = node.text;
      const shares = sharesOf(node.parts);
      counters.push(shares);
      for (const actor of shares.keys()) actors.add(actor);
    }
    if (isSet(node))
      yield* forEachInSteps(yield* elementsInSteps(node.text), (element) =>
        prints.push(fingerprintOf(setElementPath(node.at), element)),
      );
    if (isStepOver(node.parts.length + 1)) yield;
  }
  const shares: Record<string, string> = {};
  for (const actor of actors) {
    const column = yield* mapInSteps(counters, (of) => of.get(actor)?.join(' ').replace(/ 0$/, ''));
    shares[actor] = column.join(',');
  }
  return { prints: prints.join(''), counts, ...(actors.size > 0 && { shares }) };
}

/** Returns a lookup of what an actor had added to a counter, or undefined if the context does not say. */
export const sharesIn = memoize(({ counts, shares }: DocumentFingerprints) => {
  if (!shares) return undefined;
  const positions = new Map(Object.keys(counts).map((at, position) => [at, position]));
  const columns = new Map(Object.entries(shares).map(([actor, text]) => [actor, text.split(',')]));
  return (at: string, actor: string): Share => {
    const text = columns.get(actor)?.[positions.get(at) ?? -1];
    const [total = '0', separate = '0', folded = '0', upTo = '0'] = text ? text.split(' ') : [];
    return [total, separate, folded, Number(upTo)];
  };
});

/** Returns a lookup of the positions at which a context lists a text at a path. Only list elements can have several. */
export function* positionsIn({
  prints,
}: DocumentFingerprints): Steps<(at: string, text: string) => readonly number[]> {
  const all = new Map<string, number[]>();
  for (let position = 0; position < prints.length; position += fingerprintChars) {
    addToGroup(all, prints.slice(position, position + fingerprintChars), position);
    if (isStepOver()) yield;
  }
  return (at, text) => all.get(fingerprintOf(at, text)) ?? [];
}

/** Returns the pseudo-path for fingerprints of set elements. It cannot collide with a JSON Pointer. */
export function setElementPath(at: string): string {
  return `set${at}`;
}

/** Reports whether a list has been changed by `add` or `remove`. */
export function isSet({ kind, parts }: Node): boolean {
  return kind === 'list' && parts.some((part) => part.kind === 'element' || part.kind === 'gone');
}

/** Reports whether a node is a counter. A base value with too many digits hides its increments. */
export function isCounter({ kind, base, parts }: Node): boolean {
  const isSum = kind === 'number' && (!base || isCountable(base.text));
  return isSum && parts.some((part) => part.kind === 'total' || part.kind === 'once');
}

export function fingerprintOf(at: string, text: string): string {
  return hash('sha1', `${at}\0${text}`, 'base64url').slice(0, fingerprintChars);
}
