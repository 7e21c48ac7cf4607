/** An element is its text, null, or an inner array. */
export type ArrayElement = string | null | readonly ArrayElement[];

const token = /\s*(?:([{},])|"([^"\\]*(?:\\.[^"\\]*)*)"|([^{},"\\]+))/gsy;
/** Postgres allows this many dimensions. */
const maxDepth = 6;

/**
 * Parses an array such as `{a,"b c",NULL}`. Returns undefined for other text.
 *
 * Source: the PostgreSQL manual, "Array Input and Output Syntax".
 */
export function parsePostgresArray(input: string): readonly ArrayElement[] | undefined {
  const text = input.replace(/^(?:\[-?\d+:-?\d+\])+=/, '');
  const tokens = [...text.matchAll(token)];
  const length = tokens.reduce((sum, [source]) => sum + source.length, 0);
  let position = 0;
  const accept = (mark: string): boolean => tokens[position]?.[1] === mark && ++position > 0;

  function readArray(depth: number): readonly ArrayElement[] | undefined {
    if (depth > maxDepth || !accept('{')) return undefined;
    const elements: ArrayElement[] = [];
    if (accept('}')) return elements;
    do {
      const element = readElement(depth);
      if (element === undefined) return undefined;
      elements.push(element);
    } while (accept(','));
    return accept('}') ? elements : undefined;
  }

  function readElement(depth: number): ArrayElement | undefined {
    const [, mark, quoted, bare] = tokens[position] ?? [];
    if (mark !== undefined) return readArray(depth + 1);
    position += 1;
    if (bare === undefined) return quoted?.replace(/\\(.)/gs, '$1');
    return /^null\s*$/i.test(bare) ? null : bare.trimEnd();
  }

  const array = readArray(1);
  return position === tokens.length && length === text.length ? array : undefined;
}
