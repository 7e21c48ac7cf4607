import { arrayText } from './array-text.ts';
import type { Statement } from './statements/statements.ts';

/**
 * The parameters of a statement as they are sent. Columns of a batch go in Postgres's binary format: as text, every
 * quote of a cell would be escaped here and every number printed, and the server would undo both.
 */
export function parametersOf(
  { text }: Statement,
  values: readonly unknown[],
): (Buffer | string | null)[] {
  const types = typesIn(text);
  return values.map((value, at) => {
    if (!Array.isArray(value)) return scalarOf(value);
    const type = types[at];
    return type ? binaryArray(value, type) : arrayText(value);
  });
}

function scalarOf(value: unknown): string | null {
  if (value === null || value === undefined) return null;
  if (typeof value === 'object') throw new TypeError('a parameter is a list or a primitive');
  return (value as string | number | bigint | boolean).toString();
}

interface ElementType {
  readonly oid: number;
  /** At most. */
  readonly bytesOf: (value: never) => number;
  /** Answers where the element ends. */
  readonly write: (into: Buffer, value: never, at: number) => number;
}

/** Up to here a text is given room for the worst case, which is cheaper than to measure it. */
const shortChars = 1_024;
const nameChars = 24;
const word = 2 ** 32;

/** THE TABLE of the types that are sent so, by their names in a cast. */
const elementTypes: Readonly<Record<string, ElementType>> = {
  text: {
    oid: 25,
    bytesOf: (value: string) =>
      value.length > shortChars ? Buffer.byteLength(value) : 3 * value.length,
    write: writeText,
  },
  int4: {
    oid: 23,
    bytesOf: () => 4,
    write: (into, value: number, at) => into.writeInt32BE(value, at),
  },
  int8: {
    oid: 20,
    bytesOf: () => 8,
    write: (into, value: number | bigint | string, at) =>
      typeof value === 'number' && Number.isSafeInteger(value)
        ? into.writeUInt32BE(value >>> 0, into.writeInt32BE(Math.floor(value / word), at))
        : into.writeBigInt64BE(BigInt(value), at),
  },
  float8: {
    oid: 701,
    bytesOf: () => 8,
    write: (into, value: number, at) => into.writeDoubleBE(value, at),
  },
  bool: {
    oid: 16,
    bytesOf: () => 1,
    write: (into, value: boolean, at) => into.writeUInt8(value ? 1 : 0, at),
  },
};

/** Most texts are short names in ASCII, which a loop has copied before a call of `write` has begun. */
function writeText(into: Buffer, text: string, at: number): number {
  if (text.length > nameChars) return at + into.write(text, at);
  for (let nth = 0; nth < text.length; nth += 1) {
    const unit = text.charCodeAt(nth);
    if (unit > 0x7f) return at + into.write(text, at);
    into[at + nth] = unit;
  }
  return at + text.length;
}

/** By the texts of statements, of which there are some dozens. */
const known = new Map<string, readonly (ElementType | undefined)[]>();

function typesIn(text: string): readonly (ElementType | undefined)[] {
  const before = known.get(text);
  if (before) return before;
  const types: (ElementType | undefined)[] = [];
  for (const [, place, name = ''] of text.matchAll(/\$(\d+)::(\w+)\[\]/g))
    types[Number(place) - 1] = elementTypes[name];
  known.set(text, types);
  return types;
}

/** Source: `array_recv` in Postgres: dimensions, flags, element type, length and lower bound; then each element after its length. */
function binaryArray(column: readonly unknown[], { oid, bytesOf, write }: ElementType): Buffer {
  const head = [1, 0, oid, column.length, 1];
  let bytes = 4 * (head.length + column.length);
  // Not `for of`: over lists of all kinds it makes an object for each element.
  column.forEach((value) => {
    if (value !== null && value !== undefined) bytes += bytesOf(value as never);
  });
  const into = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (const field of head) at = into.writeInt32BE(field, at);
  column.forEach((value) => {
    const isNull = value === null || value === undefined;
    const end = isNull ? at + 4 : write(into, value as never, at + 4);
    into.writeInt32BE(isNull ? -1 : end - at - 4, at);
    at = end;
  });
  return into.subarray(0, at);
}
