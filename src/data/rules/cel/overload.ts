import type { Decimal } from './decimal.ts';
import type { Duration, Timestamp } from './time.ts';
import type { Kind } from './static-type.ts';
import type { List, TypeValue, Uint, Value, ValueMap } from './values.ts';

interface ValueOf {
  null: null;
  bool: boolean;
  int: bigint;
  uint: Uint;
  double: number;
  decimal: Decimal;
  string: string;
  bytes: Uint8Array;
  timestamp: Timestamp;
  duration: Duration;
  type: TypeValue;
  list: List;
  map: ValueMap;
  dyn: Value;
}

type Parameter = Kind | 'dyn';
type Arguments<Kinds extends readonly Parameter[]> = { [I in keyof Kinds]: ValueOf[Kinds[I]] };

/** One signature of an operator or a function. The type checker and the evaluator share these. */
export interface Overload {
  /** A method's name starts with a dot, and its receiver is the first parameter. */
  readonly name: string;
  readonly parameters: readonly Parameter[];
  readonly result: Parameter;
  /** Throws if CEL defines the result as an error. */
  readonly apply: (...args: readonly Value[]) => Value;
  /** The work that a call does beyond reading its arguments once, in the units of `Scope`. */
  readonly cost?: (...args: readonly Value[]) => number;
}

export function overload<const Kinds extends readonly Parameter[], Result extends Parameter>(
  name: string,
  parameters: Kinds,
  result: Result,
  apply: (...args: Arguments<Kinds>) => ValueOf[Result],
): Overload {
  return { name, parameters, result, apply: apply as unknown as Overload['apply'] };
}

/** Returns whether the overload takes arguments of these kinds. `dyn` matches any kind, on either side. */
export function accepts({ parameters }: Overload, kinds: readonly Parameter[]): boolean {
  return (
    parameters.length === kinds.length &&
    parameters.every((kind, i) => kind === kinds[i] || kind === 'dyn' || kinds[i] === 'dyn')
  );
}

/** Writes a call as a condition would, with the names of types as its arguments. */
export function describeCall(name: string, types: readonly string[]): string {
  const [first = '', ...others] = types;
  if (name.startsWith('.')) return `${first}${name}(${others.join(', ')})`;
  if (name.endsWith('_')) return `${name.slice(0, -1)}${first}`;
  return /^\w/.test(name) && name !== 'in'
    ? `${name}(${types.join(', ')})`
    : types.join(` ${name} `);
}
