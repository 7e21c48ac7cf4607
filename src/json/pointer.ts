import { badInput } from '../errors.ts';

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

export function formatPath(path: string): string {
  return JSON.stringify(path.length > 64 ? `${path.slice(0, 64)}…` : path);
}

export function childPath(parent: string, name: string): string {
  return `${parent}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`;
}

/** Returns the last segment of a path, unescaped. */
export function lastNameOf(path: string): string {
  const name = path.slice(path.lastIndexOf('/') + 1);
  return name.includes('~') ? name.replaceAll('~1', '/').replaceAll('~0', '~') : name;
}

/** Returns the member names in a path, outermost first. */
export function namesIn(path: string): readonly string[] {
  return path.split('/').slice(1).map(lastNameOf);
}

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}

/** Returns the ancestors of a path, root first. */
export function ancestorsOf(path: string): readonly string[] {
  const paths: string[] = [];
  for (let at = path; at !== ''; paths.push(at)) at = parentOf(at);
  return paths.reverse();
}
