import { badInput } from '../../../../base/errors.ts';
import { levels, type LevelName } from '../../../../data/metadata/levels.ts';
import { kindOf, stringifyExact } from '../../../../base/json/exact-values.ts';

/**
 * Checks and converts one argument, as GraphQL's type system does for a client, or throws BAD_USER_INPUT. The service
 * layer checks ranges and sizes.
 */
export type Check<T> = (value: unknown, field: string) => T;

type Shape = Readonly<Record<string, Check<unknown>>>;
export type Checked<S extends Shape> = { readonly [Name in keyof S]: ReturnType<S[Name]> };

function matching<T>(expected: string, isValid: (value: unknown) => boolean): Check<T> {
  return (value, field) => {
    if (isValid(value)) return value as T;
    throw badInput(`Argument "${field}" must be ${expected}; got ${describe(value)}.`, field);
  };
}

/** Never quotes a string, which may be a hidden key or a secret, because a resolver's error reaches its caller. */
function describe(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  if (typeof value === 'number' && !Number.isInteger(value)) return String(value);
  if (typeof value !== 'object') return `a ${typeof value}`;
  const kind = kindOf(value);
  return ['Object', 'Array'].includes(kind) ? `an ${kind.toLowerCase()}` : `an instance of ${kind}`;
}

export const string = matching<string>('a string', (value) => typeof value === 'string');
export const boolean = matching<boolean>('true or false', (value) => typeof value === 'boolean');
export const integer = matching<number>('an integer', Number.isSafeInteger);
export const number = matching<number>('a finite number', Number.isFinite);
export const abortSignal = matching<AbortSignal>(
  'an AbortSignal',
  (value) => value instanceof AbortSignal,
);
const array = matching<readonly unknown[]>('an array', Array.isArray);
const record = matching<Readonly<Record<string, unknown>>>(
  'an object',
  (value) => kindOf(value) === 'Object',
);

export const level: Check<LevelName> = (value, field) => {
  if (typeof value === 'string' && Object.hasOwn(levels, value)) return value as LevelName;
  const given = typeof value === 'string' ? JSON.stringify(value.slice(0, 32)) : describe(value);
  const names = Object.keys(levels).join(', ');
  throw badInput(`Argument "${field}" must be one of ${names}; got ${given}.`, field);
};

/** Returns the JSON text of any value, including null. */
export const json: Check<string> = (value, field) => stringifyExact(value, field);

export const nonNullJson: Check<string> = (value, field) => {
  const text = stringifyExact(value, field);
  if (text !== 'null') return text;
  throw badInput(`Argument "${field}" must not be null. To remove a value, delete it.`, field);
};

export function optional<T>(check: Check<T>): Check<T | undefined> {
  return (value, field) =>
    value === undefined || value === null ? undefined : check(value, field);
}

export function listOf<T>(check: Check<T>): Check<readonly T[]> {
  return (value, field) =>
    Array.from(array(value, field), (item, index) => check(item, `${field}[${index}]`));
}

export function objectOf<S extends Shape>(shape: S): Check<Checked<S>> {
  return (value, field) => checkMembers(shape, record(value, field), `${field}.`);
}

/** Checks an object that sets exactly one of the members, like a `@oneOf` input. */
export function oneOf<T>(shape: Readonly<Record<string, Check<T>>>): Check<T> {
  const checks = Object.entries(shape).map(([name, check]) => [name, optional(check)] as const);
  const checkObject = objectOf(Object.fromEntries(checks));
  return (value, field) => {
    const given = Object.values(checkObject(value, field)).filter((item) => item !== undefined);
    if (given.length === 1) return given[0] as T;
    const names = Object.keys(shape).join(', ');
    throw badInput(`Argument "${field}" must set exactly one of: ${names}.`, field);
  };
}

/** Checks the options object of a method. */
export function checkOptions<S extends Shape>(shape: S, options: unknown): Checked<S> {
  return checkMembers(shape, record(options, 'options'), '');
}

function checkMembers<S extends Shape>(
  shape: S,
  members: Readonly<Record<string, unknown>>,
  prefix: string,
): Checked<S> {
  const unknown = Object.keys(members).find((name) => !Object.hasOwn(shape, name));
  if (unknown !== undefined) {
    const field = `${prefix}${unknown.slice(0, 64)}`;
    const names = Object.keys(shape).join(', ');
    throw badInput(`Unknown argument "${field}". Expected one of: ${names}.`, field);
  }
  const checked: Record<string, unknown> = {};
  for (const [name, check] of Object.entries(shape))
    checked[name] = check(members[name], `${prefix}${name}`);
  return checked as Checked<S>;
}
