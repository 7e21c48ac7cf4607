/**
 * Formats a flat array as a Postgres array literal, for types that are not sent in binary. The general formatter in
 * `pg` is several times slower.
 */
export function formatArray(column: readonly unknown[]): string {
  return `{${column.map(formatElement).join(',')}}`;
}

function formatElement(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return `"${escapeText(value)}"`;
    case 'number':
    case 'bigint':
    case 'boolean':
      return String(value);
    default:
      if (value === null || value === undefined) return 'NULL';
      throw new Error('batch columns must contain only primitive values');
  }
}

function escapeText(text: string): string {
  const plain = text.includes('\\') ? text.replaceAll('\\', '\\\\') : text;
  return plain.includes('"') ? plain.replaceAll('"', '\\"') : plain;
}
