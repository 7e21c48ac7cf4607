import type { FieldType } from '../../../src/data/models/model.ts';

/** Converts a line and column, which both count from 1, to an offset within that line. */
export function offsetOf(text: string, at: { readonly line: number; readonly column: number }) {
  const lines = text.split('\n').slice(0, at.line);
  const last = lines.pop() ?? '';
  const start = lines.reduce((sum, line) => sum + line.length + 1, 0);
  return start + Math.min(at.column - 1, last.length);
}

/** Prints a field's type as SDL, such as `[ID!]!`. */
export function printType(type: FieldType, isRequired: boolean): string {
  const name = type.kind === 'list' ? `[${printType(type.item, type.isItemRequired)}]` : type.name;
  return isRequired ? `${name}!` : name;
}
