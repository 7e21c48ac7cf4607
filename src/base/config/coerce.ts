import type { z } from 'zod';
import { parseBoolean } from './booleans.ts';
import { type AlternativeValues, appendPath } from './yaml.ts';

/**
 * Returns a copy of `input` with the value that `issue` rejects converted to the expected type. Returns `input` itself
 * if no conversion applies.
 */
export function coerceValue(
  input: unknown,
  issue: z.core.$ZodIssue,
  alternatives?: AlternativeValues,
): unknown {
  if (issue.code !== 'invalid_type') return input;
  const value = valueAt(input, issue.path);
  // Commenting out the last rule must remove it. An absent `rules` would leave the stored rules in force.
  if (value === null && issue.path.at(-1) === 'rules') return replaceAt(input, issue.path, []);
  if (value === null && isOptionalBlock(issue)) return replaceAt(input, issue.path, undefined);
  if (issue.expected === 'boolean' && (typeof value === 'string' || typeof value === 'number')) {
    const flag = parseBoolean(String(value));
    return flag === undefined ? input : replaceAt(input, issue.path, flag);
  }
  const alternative = alternatives?.get(formatPath(issue.path));
  if (alternative === undefined) return input;
  const expectedType = issue.expected === 'int' ? 'number' : issue.expected;
  return typeof alternative === expectedType ? replaceAt(input, issue.path, alternative) : input;
}

/**
 * Returns whether a null value counts as absent. YAML reads a block whose lines are all commented out as null. The
 * `keyspaces` of an API key are an exception: if absent, the key would be unrestricted.
 */
function isOptionalBlock({ expected, path }: z.core.$ZodIssueInvalidType): boolean {
  const isKeyLimit = path.length > 1 && path.at(-1) === 'keyspaces';
  const isBlock = ['object', 'array', 'record'].includes(expected);
  return isBlock && typeof path.at(-1) === 'string' && !isKeyLimit;
}

function valueAt(input: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce(
    (value, part) => (value as Record<PropertyKey, unknown> | undefined)?.[part],
    input,
  );
}

function replaceAt(
  value: unknown,
  [part, ...rest]: readonly PropertyKey[],
  replacement: unknown,
): unknown {
  if (part === undefined) return replacement;
  if (Array.isArray(value))
    return value.map((item: unknown, index) =>
      index === part ? replaceAt(item, rest, replacement) : item,
    );
  const map = value as Readonly<Record<PropertyKey, unknown>>;
  return { ...map, [part]: replaceAt(map[part], rest, replacement) };
}

/** Formats a path for an error message: `replicas[1].url`. */
export function formatPath(parts: readonly PropertyKey[]): string {
  return parts.reduce<string>(
    (path, part) => appendPath(path, typeof part === 'number' ? part : String(part)),
    '',
  );
}
