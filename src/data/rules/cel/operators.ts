import { addDecimals, multiplyDecimals } from '../../../base/json/decimal.ts';
import { Decimal, plainFormOf } from './decimal.ts';
import { overload, type Overload } from './overload.ts';
import { Duration, Timestamp } from './time.ts';
import { compare, equals, memberOf, toInt, Uint } from './values.ts';

export const numberKinds = ['int', 'uint', 'double'] as const;

function divisor(value: bigint): bigint {
  if (value === 0n) throw new Error('Division by zero.');
  return value;
}

const integerArithmetic = Object.entries<(a: bigint, b: bigint) => bigint>({
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / divisor(b),
  '%': (a, b) => {
    // The remainder overflows if the quotient does.
    if (b === -1n) toInt(-a);
    return a % divisor(b);
  },
}).flatMap(([name, apply]) => [
  overload(name, ['int', 'int'], 'int', (a, b) => toInt(apply(a, b))),
  overload(name, ['uint', 'uint'], 'uint', (a, b) => new Uint(apply(a.value, b.value))),
]);

/** JSON numbers are doubles and `1` is an int. CEL has no arithmetic between them, so `value.n + 1` would fail. */
const doubleArithmetic = Object.entries<(a: number, b: number) => number>({
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
}).flatMap(([name, apply]) => [
  overload(name, ['double', 'double'], 'double', apply),
  overload(name, ['double', 'int'], 'double', (a, b) => apply(a, Number(b))),
  overload(name, ['int', 'double'], 'double', (a, b) => apply(Number(a), b)),
]);

/** Returns the pairs of a decimal and one of these kinds, in both orders. */
const withDecimal = <Other extends 'int' | 'uint' | 'double' | 'string'>(...kinds: Other[]) => [
  ['decimal', 'decimal'] as const,
  ...kinds.flatMap((kind) => [['decimal', kind] as const, [kind, 'decimal'] as const]),
];

/** Limits the digits of operands and results, and with them the cost of an operation. */
function plainForm(value: unknown): string {
  const plain = plainFormOf(value);
  if (plain === undefined) throw new Error('Decimal overflow.');
  return plain;
}

/** There is no division, because its result is not exact. */
const decimalArithmetic = Object.entries<(a: string, b: string) => string>({
  '+': addDecimals,
  '-': (a, b) => addDecimals(a, multiplyDecimals(b, '-1')),
  '*': multiplyDecimals,
}).flatMap(([name, apply]) =>
  withDecimal('int', 'double').map((parameters): Overload => ({
    name,
    parameters,
    result: 'decimal',
    apply: (a, b) => new Decimal(plainForm(apply(plainForm(a), plainForm(b)))),
    cost: () => 1_000,
  })),
);

const orderedPairs = [
  ...withDecimal(...numberKinds, 'string'),
  ...numberKinds.flatMap((a) => numberKinds.map((b) => [a, b] as const)),
  ...(['string', 'timestamp', 'duration', 'bool', 'bytes'] as const).map((a) => [a, a] as const),
];

export const relations: Readonly<Record<string, (order: number) => boolean>> = {
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
};

const comparisons = Object.entries(relations).flatMap(([name, holds]) =>
  orderedPairs.map(([left, right]) =>
    overload(name, [left, right], 'bool', (a, b) => holds(compare(a, b) ?? NaN)),
  ),
);

/** The operators that need all their operands. `&&`, `||` and `?:` do not, so the evaluator implements them. */
export const operators: readonly Overload[] = [
  overload('==', ['dyn', 'dyn'], 'bool', equals),
  overload('!=', ['dyn', 'dyn'], 'bool', (a, b) => !equals(a, b)),
  overload('in', ['dyn', 'list'], 'bool', (a, list) => list.some((item) => equals(a, item))),
  overload('in', ['dyn', 'map'], 'bool', (key, map) => memberOf(map, key) !== undefined),
  overload('!_', ['bool'], 'bool', (a) => !a),
  overload('-_', ['int'], 'int', (a) => toInt(-a)),
  overload('-_', ['double'], 'double', (a) => -a),
  overload('-_', ['decimal'], 'decimal', ({ text }) => new Decimal(multiplyDecimals(text, '-1'))),
  overload('+', ['string', 'string'], 'string', (a, b) => a + b),
  overload('+', ['bytes', 'bytes'], 'bytes', (a, b) => Buffer.concat([a, b])),
  overload('+', ['list', 'list'], 'list', (a, b) => [...a, ...b]),
  overload('+', ['timestamp', 'duration'], 'timestamp', (a, b) => new Timestamp(a.ns + b.ns)),
  overload('+', ['duration', 'timestamp'], 'timestamp', (a, b) => new Timestamp(a.ns + b.ns)),
  overload('+', ['duration', 'duration'], 'duration', (a, b) => new Duration(a.ns + b.ns)),
  overload('-', ['timestamp', 'duration'], 'timestamp', (a, b) => new Timestamp(a.ns - b.ns)),
  overload('-', ['timestamp', 'timestamp'], 'duration', (a, b) => new Duration(a.ns - b.ns)),
  overload('-', ['duration', 'duration'], 'duration', (a, b) => new Duration(a.ns - b.ns)),
  ...doubleArithmetic,
  ...integerArithmetic,
  ...decimalArithmetic,
  ...comparisons,
];
