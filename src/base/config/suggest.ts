import { z } from 'zod';
import { appendPath } from './yaml.ts';

/** The names of settings, nested by block. A leaf is an empty object. */
interface SettingTree {
  readonly [name: string]: SettingTree;
}

/**
 * Suggests the path of the setting that an unknown `path` was probably meant to be: a similar name in the same block,
 * or the same name in another block. Returns undefined if there is none.
 */
export function suggestSetting(
  schema: z.ZodType,
  path: readonly PropertyKey[],
): string | undefined {
  const tree = toSettingTree(schema);
  const name = String(path.at(-1));
  const parentPath = path
    .slice(0, -1)
    .map((part) => (typeof part === 'number' ? part : String(part)));
  const parent = parentPath.reduce<SettingTree | undefined>(
    (map, part) => (typeof part === 'number' ? map : map?.[part]),
    tree,
  );
  const findSimilar = (maxEdits: number): string | undefined => {
    const match = Object.keys(parent ?? {}).find(
      (candidate) => editDistance(normalize(candidate), normalize(name)) <= maxEdits,
    );
    return match === undefined ? undefined : [...parentPath, match].reduce<string>(appendPath, '');
  };
  return (
    findSimilar(0) ??
    findSimilar(1) ??
    findPath(name, tree) ??
    (name.length < 4 ? undefined : findSimilar(2))
  );
}

const normalize = (name: string): string => name.toLowerCase().replace(/[-_ ]/g, '');

function findPath(name: string, settings: SettingTree): string | undefined {
  for (const [candidate, inner] of Object.entries(settings)) {
    if (normalize(candidate) === normalize(name)) return candidate;
    const found = findPath(name, inner);
    if (found !== undefined) return `${candidate}.${found}`;
  }
  return undefined;
}

/** Collects the setting names of `schema`. A list contributes the settings of its items. */
function toSettingTree(schema: unknown): SettingTree {
  if (schema instanceof z.ZodObject) {
    const shape = schema.shape as Readonly<Record<string, unknown>>;
    return Object.fromEntries(
      Object.entries(shape).map(([name, inner]) => [name, toSettingTree(inner)]),
    );
  }
  if (schema instanceof z.ZodArray) return toSettingTree(schema.element);
  if (schema instanceof z.ZodPipe) return toSettingTree(schema.in);
  const { innerType } = (schema as { def: { innerType?: unknown } }).def;
  return innerType === undefined ? {} : toSettingTree(innerType);
}

/** Returns the Levenshtein distance between two strings. */
export function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (const [i, charA] of Array.from(a).entries()) {
    const next = [i + 1];
    for (const [j, charB] of Array.from(b).entries()) {
      const substitution = (row[j] ?? 0) + (charA === charB ? 0 : 1);
      next.push(Math.min(substitution, (row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1));
    }
    row = next;
  }
  return row.at(-1) ?? 0;
}
