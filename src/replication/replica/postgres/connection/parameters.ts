import { formatArray } from './array-text.ts';
import type { Statement } from '../statements/statements.ts';

/**
 * Encodes a statement's parameters. Arrays use Postgres's binary format where possible, which avoids escaping and
 * number formatting on both sides.
 */
export function encodeParameters(
  { text }: Statement,
  values: readonly unknown[],
): (Buffer | string | null)[] {
  const types = parameterTypes(text);
  return values.map((value, index) => {
    if (!Array.isArray(value)) return encodeScalar(value);
    const type = types[index];
    return type ? encodeBinaryArray(value, type) : formatArray(value);
  });
}

function encodeScalar(value: unknown): string | null {
  if (value === null || value === undefined) return null;
  if (typeof value === 'object') throw new TypeError('a parameter must be an array or a primitive');
  return (value as string | number | bigint | boolean).toString();
}

interface ElementType {
  readonly oid: number;
  /** Returns an upper bound on the encoded size of the values. */
  readonly bytesOf: (column: readonly never[]) => number;
  /** Writes one element and returns the offset after it. */
  readonly write: (output: Output, value: never, offset: number) => number;
}

/** Two views of the same memory. `Buffer` writes strings, and `DataView` writes numbers with fewer checks. */
interface Output {
  readonly bytes: Buffer;
  readonly view: DataView;
}

/** For strings up to this length, reserving the worst-case size is cheaper than measuring. */
const maxUnmeasuredChars = 1_024;
const maxInlineChars = 24;
const word = 2 ** 32;

/** The types sent in binary, by their name in a cast. */
const elementTypes: Readonly<Record<string, ElementType>> = {
  text: { oid: 25, bytesOf: textBytes, write: writeText },
  int4: { oid: 23, bytesOf: ({ length }) => 4 * length, write: writeInt4 },
  int8: { oid: 20, bytesOf: ({ length }) => 8 * length, write: writeInt8 },
  float8: {
    oid: 701,
    bytesOf: ({ length }) => 8 * length,
    write: ({ bytes }, value: number, offset) => bytes.writeDoubleBE(value, offset),
  },
  bool: {
    oid: 16,
    bytesOf: ({ length }) => length,
    write: ({ bytes }, value: boolean, offset) => bytes.writeUInt8(value ? 1 : 0, offset),
  },
};

function textBytes(column: readonly (string | null | undefined)[]): number {
  let bytes = 0;
  for (const text of column)
    if (text) bytes += text.length > maxUnmeasuredChars ? Buffer.byteLength(text) : 3 * text.length;
  return bytes;
}

function writeInt4({ bytes }: Output, value: number, offset: number): number {
  return bytes.writeInt32BE(value, offset);
}

function writeInt8({ view }: Output, value: number | bigint | string, offset: number): number {
  if (typeof value === 'number' && Number.isSafeInteger(value)) {
    view.setInt32(offset, Math.floor(value / word));
    view.setUint32(offset + 4, value >>> 0);
    return offset + 8;
  }
  const big = BigInt(value);
  if (BigInt.asIntN(64, big) !== big) throw new RangeError(`${big} is out of range for int8`);
  view.setBigInt64(offset, big);
  return offset + 8;
}

/** Most strings are short ASCII names, which a loop copies faster than `Buffer.write`. */
function writeText({ bytes: output }: Output, text: string, offset: number): number {
  if (text.length > maxInlineChars) return offset + output.write(text, offset);
  for (let index = 0; index < text.length; index += 1) {
    const unit = text.charCodeAt(index);
    if (unit > 0x7f) return offset + output.write(text, offset);
    output[offset + index] = unit;
  }
  return offset + text.length;
}

/** Keyed by statement text. There are only a few dozen statements, so it needs no eviction. */
const typeCache = new Map<string, readonly (ElementType | undefined)[]>();

function parameterTypes(text: string): readonly (ElementType | undefined)[] {
  const cached = typeCache.get(text);
  if (cached) return cached;
  const types: (ElementType | undefined)[] = [];
  for (const [, position, name = ''] of text.matchAll(/\$(\d+)::(\w+)\[\]/g))
    types[Number(position) - 1] = elementTypes[name];
  typeCache.set(text, types);
  return types;
}

/**
 * Follows `array_recv` in Postgres: dimensions, flags, element type, length and lower bound, then each element prefixed
 * by its length.
 */
function encodeBinaryArray(
  column: readonly unknown[],
  { oid, bytesOf, write }: ElementType,
): Buffer {
  const head = [1, 0, oid, column.length, 1];
  const capacity = 4 * (head.length + column.length) + bytesOf(column as readonly never[]);
  const bytes = Buffer.allocUnsafe(capacity);
  const output = { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, capacity) };
  let offset = 0;
  for (const field of head) offset = writeInt4(output, field, offset);
  // `for...of` would allocate per element here, because the arrays have many different element types.
  column.forEach((value) => {
    const isNull = value === null || value === undefined;
    const end = isNull ? offset + 4 : write(output, value as never, offset + 4);
    output.view.setInt32(offset, isNull ? -1 : end - offset - 4);
    offset = end;
  });
  return bytes.subarray(0, offset);
}
