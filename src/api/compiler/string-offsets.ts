import { Kind, type ConstValueNode } from 'graphql';

const unicodeEscape = String.raw`\\u\{[0-9a-fA-F]+\}`;
const quotedUnit = new RegExp(String.raw`${unicodeEscape}|\\u[0-9a-fA-F]{4}|\\.|[^]`, 'g');

/** Converts an offset in the value of a string to its offset in the file, allowing for escapes and indentation. */
export function sourceOffset(node: ConstValueNode, offset: number): number {
  if (node.kind !== Kind.STRING || !node.loc) return node.loc?.start ?? 0;
  const quotes = node.block ? 3 : 1;
  const start = node.loc.start + quotes;
  const raw = node.loc.source.body.slice(start, node.loc.end - quotes);
  return start + (node.block ? inBlock(raw, node.value.slice(0, offset)) : inQuotes(raw, offset));
}

function inQuotes(raw: string, offset: number): number {
  let length = 0;
  for (const { 0: unit, index } of raw.matchAll(quotedUnit)) {
    if (length >= offset) return index;
    length += unit.startsWith('\\u{') && parseInt(unit.slice(3), 16) > 0xffff ? 2 : 1;
  }
  return raw.length;
}

/** A block string loses only whitespace and the backslash before `"""`, so this counts the other characters. */
function inBlock(raw: string, before: string): number {
  const characters = [...raw.matchAll(/(?!\\""")\S/g)];
  return characters[before.replace(/\s/g, '').length]?.index ?? raw.trimEnd().length;
}
