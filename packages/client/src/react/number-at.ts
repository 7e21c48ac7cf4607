/** The number at a place of a document (JSON Pointer, RFC 6901); nothing there counts as 0. */
export function numberAt(document: unknown, path: string): number {
  const found = stepsOf(path).reduce((at, step) => (Object(at) as Members)[step], document);
  return typeof found === 'number' ? found : 0;
}

/** The JSON Pointer to what is reached by these names. */
export function pointerTo(names: readonly string[]): string {
  return names.map((one) => `/${one.replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');
}

type Members = Readonly<Record<string, unknown>>;

/** Splits a JSON Pointer into member names. */
export function stepsOf(path: string): string[] {
  const steps = path.split('/').slice(1);
  return steps.map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
}
