import { badInput } from '../../base/errors.ts';
import { formatPath } from '../../base/json/pointer.ts';

/** Validates a JSON Pointer (RFC 6901) such as `/items/milk` and returns it. Throws BAD_USER_INPUT. */
export function checkPointer(path: string): string {
  if (path !== '' && !path.startsWith('/'))
    throw badInput(
      `Path must be a JSON Pointer that starts with "/", or "" for the whole document; got ${formatPath(path)}.`,
      'path',
      { value: path.slice(0, 64) },
    );
  if (/~(?![01])/.test(path))
    throw badInput(
      `Path ${formatPath(path)} has an invalid escape. Write "~" as "~0", and "/" inside a name as "~1".`,
      'path',
      { value: path.slice(0, 64) },
    );
  const depth = path.split('/').length - 1;
  if (depth > maxDepth)
    throw badInput(`Path is too deep: ${depth} segments (limit ${maxDepth}).`, 'path', {
      limit: maxDepth,
      value: depth,
    });
  return path;
}

/** Matches the nesting limit for values. */
const maxDepth = 499;

/**
 * The limit on the total length of a document's paths. Each path repeats its ancestors' names, so one long name above
 * many members could take gigabytes.
 */
const maxPathChars = 16_000_000;

export function checkPathChars(chars: number): void {
  if (chars <= maxPathChars) return;
  const message = `The document's member paths are too long: ${chars} characters in total (limit ${maxPathChars}). Use shorter names for objects that have many members.`;
  throw badInput(message, 'value', { limit: maxPathChars, value: chars });
}

/** V8 hashes a longer string by its length alone, so a map of many such paths takes quadratic time. */
const maxHashedChars = 16_383;
export const maxLongPaths = 128;

export function isLongPath(path: string): boolean {
  return path.length > maxHashedChars;
}

export function checkLongPaths(count: number, limit: number): void {
  if (count <= limit) return;
  const message = `The document has too many member paths of over ${maxHashedChars} characters (limit ${maxLongPaths}). Use shorter names for objects that have many members.`;
  throw badInput(message, 'value', { limit: maxLongPaths });
}
