import type { z } from 'zod';
import { parseBoolean } from './booleans.ts';
import { type OtherReadings, within } from './text.ts';

/**
 * The input with another reading of the value that an issue is about, where that one is of the type
 * that is wanted; else the input itself.
 */
export function readAnew(input: unknown, issue: z.core.$ZodIssue, others?: OtherReadings): unknown {
  if (issue.code !== 'invalid_type') return input;
  const value = valueAt(input, issue.path);
  if (value === null && isOptionalBlock(issue)) return replaced(input, issue.path, undefined);
  if (issue.expected === 'boolean' && (typeof value === 'string' || typeof value === 'number')) {
    const flag = parseBoolean(String(value));
    return flag === undefined ? input : replaced(input, issue.path, flag);
  }
  const other = others?.get(pathOf(issue.path));
  if (other === undefined) return input;
  const wanted = issue.expected === 'int' ? 'number' : issue.expected;
  return typeof other === wanted ? replaced(input, issue.path, other) : input;
}

/**
 * Whether an empty value counts as absent. YAML reads a block whose lines are all commented out as
 * null. The `keyspaces` of an API key are an exception: if absent, the key would have no limit.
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

function replaced(value: unknown, [part, ...rest]: readonly PropertyKey[], by: unknown): unknown {
  if (part === undefined) return by;
  if (Array.isArray(value))
    return value.map((item: unknown, at) => (at === part ? replaced(item, rest, by) : item));
  const map = value as Readonly<Record<PropertyKey, unknown>>;
  return { ...map, [part]: replaced(map[part], rest, by) };
}

/** The path of an issue, as messages name it. */
export function pathOf(parts: readonly PropertyKey[]): string {
  return parts.reduce<string>(
    (path, part) => within(path, typeof part === 'number' ? part : String(part)),
    '',
  );
}
