import { childPath } from '../../../src/base/json/pointer.ts';

/** Stands for the empty JSON Pointer, which selects the whole value. A blank input is more likely a mistake. */
export const wholeValue = '""';

export function toPath(input: string): string {
  return input === wholeValue ? '' : input;
}

export function fieldLabel(path: string): string {
  return path === '' ? '(whole value)' : path;
}

const maxDepth = 5;
const maxPaths = 200;
const sampledElements = 3;

/** Returns the indexable paths in some JSON texts, most frequent first. */
export function suggestPaths(texts: readonly string[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const text of texts) {
    const paths = new Set<string>();
    for (const path of scalarPaths(JSON.parse(text), '', 0))
      if (paths.add(path).size === maxPaths) break;
    for (const path of paths) counts.set(path, (counts.get(path) ?? 0) + 1);
  }
  return [...counts]
    .sort(([, a], [, b]) => b - a)
    .slice(0, maxPaths)
    .map(([path]) => path || wholeValue);
}

function* scalarPaths(value: unknown, path: string, depth: number): Generator<string> {
  if (typeof value !== 'object' || value === null) yield path;
  else if (depth < maxDepth)
    for (const [name, child] of childrenOf(value, path))
      yield* scalarPaths(child, childPath(path, name), depth + 1);
}

/** Leaves out what a field cannot address: a second list, and members that are named "" or "*". */
function childrenOf(value: object, path: string): readonly (readonly [string, unknown])[] {
  if (!Array.isArray(value))
    return Object.entries(value).filter(([name]) => name !== '' && name !== '*');
  if (path.split('/').includes('*')) return [];
  return value.slice(0, sampledElements).map((element: unknown) => ['*', element]);
}
