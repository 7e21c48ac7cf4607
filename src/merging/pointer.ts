import { badInput } from '../errors.ts';

/**
 * Places in a document, as JSON Pointers: `/items/milk`; `` is the whole document, `~1` stands for a slash in a
 * name and `~0` for a tilde.
 *
 * Source: RFC 6901.
 */
export function checkPointer(path: string): string {
  if (path !== '' && !path.startsWith('/'))
    throw badInput(
      `A path is a JSON Pointer: "" for the whole document, or "/" before each name, and it is ${shown(path)}`,
      'path',
      { value: path.slice(0, 64) },
    );
  if (/~(?![01])/.test(path))
    throw badInput(`In a path "~" is written "~0" and "/" in a name "~1": ${shown(path)}`, 'path', {
      value: path.slice(0, 64),
    });
  const depth = path.split('/').length - 1;
  if (depth > depthMax)
    throw badInput(`A path has at most ${depthMax} names, and it has ${depth}`, 'path', {
      limit: depthMax,
      value: depth,
    });
  return path;
}

/** As deep as a value may be nested. */
const depthMax = 499;

/**
 * Characters that the paths of a document may have together: each repeats the names above it, so that one long name
 * above many members would make gigabytes.
 */
const pathCharsMax = 16_000_000;

export function checkPathChars(chars: number): void {
  if (chars <= pathCharsMax) return;
  const message = `The paths of all members of a document may have ${pathCharsMax} characters together, and these have ${chars}: give shorter names to what holds many members`;
  throw badInput(message, 'value', { limit: pathCharsMax, value: chars });
}

/** A path for a message. */
export function shown(path: string): string {
  return JSON.stringify(path.length > 64 ? `${path.slice(0, 64)}…` : path);
}

export function placeIn(parent: string, name: string): string {
  return `${parent}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`;
}

/** The last name of a place. */
export function nameOf(place: string): string {
  const name = place.slice(place.lastIndexOf('/') + 1);
  return name.includes('~') ? name.replaceAll('~1', '/').replaceAll('~0', '~') : name;
}

/** Returns the member names in a path, outermost first. */
export function namesIn(path: string): readonly string[] {
  return path.split('/').slice(1).map(nameOf);
}

export function parentOf(place: string): string {
  return place.slice(0, place.lastIndexOf('/'));
}

/** The places above this one, from the whole document down. */
export function above(place: string): readonly string[] {
  const places: string[] = [];
  for (let at = place; at !== ''; places.push(at)) at = parentOf(at);
  return places.reverse();
}
