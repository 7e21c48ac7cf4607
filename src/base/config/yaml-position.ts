import { LineCounter, type Scalar, isMap, isNode, isScalar, isSeq } from 'yaml';
import { parseYamlDocument } from './yaml.ts';

/** A 1-based line and column. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

/**
 * Returns the position in a YAML or JSON text of the value at `path`, or of its closest ancestor that exists. `within`
 * selects a character of a string value.
 */
export type Locator = (path: readonly PropertyKey[], within?: Position) => Position;

export function createLocator(text: string): Locator {
  const lines = new LineCounter();
  const { document, source } = parseYamlDocument(text, lines);
  return (path, within) => {
    const { node, offset } = findNode(document.contents, path);
    const exact = within && isScalar(node) ? offsetWithin(node, source, within) : offset;
    const { line, col } = lines.linePos(exact);
    return { line, column: col };
  };
}

/** The offset of a map's member is that of its key, which is also right for an unknown or empty member. */
function findNode(root: unknown, path: readonly PropertyKey[]): { node: unknown; offset: number } {
  let [node, offset] = [root, startOf(root) ?? 0];
  for (const part of path) {
    const pair = isMap(node)
      ? node.items.find(({ key }) => isScalar(key) && key.value === part)
      : undefined;
    node = isSeq(node) ? node.items[Number(part)] : pair?.value;
    offset = startOf(pair?.key ?? node) ?? offset;
  }
  return { node, offset };
}

function startOf(node: unknown): number | undefined {
  return isNode(node) ? node.range?.[0] : undefined;
}

/** For each style of scalar, matches the source text of one character of the value. */
const characterPatterns: Readonly<Record<string, RegExp>> = {
  QUOTE_DOUBLE: /\\(?:x\w{2}|u\w{4}|U\w{8}|[^])|\S/g,
  QUOTE_SINGLE: /''|\S/g,
};
const escapedWhitespace = /^\\(?:[ntrvfLP_\s]|(?:x|u00)(?:0[9a-dA-D]|20))$/;

/**
 * Maps a position in a string's value to an offset in the source. Indentation and line folding change only whitespace,
 * so the nth other character of the value is the nth other character of the source.
 */
function offsetWithin(scalar: Scalar, source: string, { line, column }: Position): number {
  const [start = 0, end = 0] = scalar.range ?? [];
  const lines = String(scalar.value).split('\n');
  const before = [...lines.slice(0, line - 1), lines[line - 1]?.slice(0, column - 1)].join('');
  const pattern = characterPatterns[scalar.type ?? ''];
  const isBlock = scalar.type?.startsWith('BLOCK') === true;
  const quote = pattern ? 1 : 0;
  const from = isBlock ? source.indexOf('\n', start) + 1 : start + quote;
  const content = source.slice(from, end - quote).trimEnd();
  const characters = [...content.matchAll(pattern ?? /\S/g)].filter(
    ([match]) => !escapedWhitespace.test(match),
  );
  return from + (characters[before.replace(/\s/g, '').length]?.index ?? content.length);
}
