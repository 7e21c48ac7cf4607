/** Returns the number at a JSON Pointer (RFC 6901), or 0 if there is none. */
export function numberAt(document: unknown, path: string): number {
  const value = parsePointer(path).reduce(
    (parent, step) => (Object(parent) as Members)[step],
    document,
  );
  return typeof value === 'number' ? value : 0;
}

/** Joins member names into a JSON Pointer. */
export function formatPointer(names: readonly string[]): string {
  return names.map((name) => `/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');
}

type Members = Readonly<Record<string, unknown>>;

/** Splits a JSON Pointer into member names. */
export function parsePointer(path: string): string[] {
  const steps = path.split('/').slice(1);
  return steps.map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
}
