/** Builds and splits JSON Pointers (RFC 6901), such as `/items/milk`. */

export function formatPath(path: string): string {
  return JSON.stringify(path.length > 64 ? `${path.slice(0, 64)}…` : path);
}

export function childPath(parent: string, name: string): string {
  if (!name.includes('~') && !name.includes('/')) return `${parent}/${name}`;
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
