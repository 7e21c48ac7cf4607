import { parse, type ASTNode } from '@marcbachmann/cel-js';
import { TypeValue, Uint, type Value } from './values.ts';

const namedKinds = ['bool', 'int', 'uint', 'double', 'string', 'bytes', 'list', 'map'] as const;

const protobuf = new Map([
  ['Timestamp', new TypeValue('timestamp')],
  ['Duration', new TypeValue('duration')],
]);

/** The names of types, which `type(…)` is compared with. */
export const constants: ReadonlyMap<string, Value> = new Map<string, Value>([
  ...namedKinds.map((kind) => [kind, new TypeValue(kind)] as const),
  ['type', new TypeValue('type')],
  ['null_type', new TypeValue('null')],
  ['google', new Map([['protobuf', protobuf]])],
]);

/** Returns the value of a literal, or undefined for any other node. An int may be out of range. */
export function literalOf(node: ASTNode): Value | undefined {
  // The smallest int has no positive counterpart.
  if (node.op === '-_' && node.args.op === 'value' && typeof node.args.args === 'bigint')
    return -node.args.args;
  if (node.op !== 'value') return undefined;
  const { args } = node;
  if (typeof args !== 'object' || args === null) return args;
  if (!(args instanceof Uint8Array)) return new Uint(args.value);
  // The parser keeps one byte of each character, so it is given the UTF-8 bytes as characters.
  const source = Buffer.from(node.input.slice(node.start, node.end)).toString('latin1');
  return parse(source).ast.args as Uint8Array;
}
