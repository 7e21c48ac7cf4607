/**
 * Shortcuts for a small object in which every path has exactly one leaf. They give the same result as editing and
 * encoding its parts, and return undefined for any other document or edit.
 */
import type { Sibling } from '../causality/cell.ts';
import { compareDots, type Dot } from '../causality/dot.ts';
import type { Generation, StoredParts } from '../causality/stored-parts.ts';
import { editChars, type Edit } from './edit.ts';
import { ownDotOf, writesOf } from './stored-document.ts';
import { childPath } from '../../base/json/pointer.ts';

type Members = Record<string, unknown>;

export interface PlainDocument {
  readonly value: string;
  /** The dot of each node, in the order of `StoredParts.runs`. */
  readonly dots: readonly Dot[];
}

/** Such a text needs no pause, and cannot reach the limits on paths. */
const maxChars = 4_000;
/** Excludes escapes, and the names that an object reorders or treats specially. */
const memberPath = /^\/[A-Za-z][\w-]{0,99}$/;

export function createPlain(value: string, dot: Dot): PlainDocument | undefined {
  const members = parseExact(value);
  return isObject(members) ? { value, dots: Array<Dot>(countNodes(members)).fill(dot) } : undefined;
}

/** Sets top-level members. Neither their old nor their new values may be objects. */
export function editPlain(
  version: Sibling,
  edits: readonly Edit[],
  dot: Dot,
): PlainDocument | undefined {
  const { value, parts } = version;
  if (value === null || parts?.more || parts?.removals || editChars(edits) > maxChars)
    return undefined;
  const before = parseExact(value);
  if (!isObject(before)) return undefined;
  const changed = membersSetBy(edits, before);
  if (!changed) return undefined;
  const after = { ...before, ...changed };
  const stored = parts
    ? [...writesOf(parts)]
    : Array<Dot>(countNodes(before)).fill(ownDotOf(version));
  const dots = stored.splice(0, 1);
  for (const name of Object.keys(after).sort()) {
    const own = stored.splice(0, Object.hasOwn(before, name) ? countNodes(before[name]) : 0);
    dots.push(...(Object.hasOwn(changed, name) ? [dot] : own));
  }
  return dots.every((one) => one !== undefined)
    ? { value: JSON.stringify(after), dots }
    : undefined;
}

function membersSetBy(edits: readonly Edit[], before: Members): Members | undefined {
  const members: Members = {};
  for (const { kind, path, value } of edits) {
    const name = path.slice(1);
    const member = kind === 'set' && memberPath.test(path) ? parseExact(value) : undefined;
    if (member === undefined || isObject(member) || isObject(before[name])) return undefined;
    members[name] = member;
  }
  return members;
}

export function pathsIn({ value }: PlainDocument): readonly string[] {
  const paths: string[] = [];
  const visit = (at: string, node: unknown): void => {
    paths.push(at);
    if (isObject(node))
      for (const name of Object.keys(node)) visit(childPath(at, name), node[name]);
  };
  visit('', JSON.parse(value));
  return paths;
}

/** Like `encodeDocument`. */
export function encodePlain(
  { value, dots }: PlainDocument,
  ownDot: Dot,
  generation: Generation = {},
): { readonly value: string; readonly parts?: StoredParts } {
  const isAnnotated = generation.created ?? generation.required;
  if (!isAnnotated && dots.every((dot) => compareDots(dot, ownDot) === 0)) return { value };
  const distinct: [string, number][] = [];
  const runs: [number, number][] = [];
  for (const { actor, counter } of dots) {
    const known = distinct.findIndex((dot) => dot[1] === counter && dot[0] === actor);
    const write = known < 0 ? distinct.push([actor, counter]) - 1 : known;
    const last = runs.at(-1);
    if (last?.[0] === write) last[1] += 1;
    else runs.push([write, 1]);
  }
  return { value, parts: { dots: distinct, runs, ...generation } };
}

/** Returns undefined unless the value prints as the same text, which rules out rounding and reordering. */
function parseExact(text: string): unknown {
  if (text.length > maxChars) return undefined;
  const value: unknown = JSON.parse(text);
  return JSON.stringify(value) === text ? value : undefined;
}

function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function countNodes(value: unknown): number {
  let count = 1;
  if (isObject(value)) for (const member of Object.values(value)) count += countNodes(member);
  return count;
}
