import fc from 'fast-check';
import type { Edit } from '../../src/replication/merging/edit.ts';

/**
 * A reference model: the operations of a MERGE keyspace on a plain JSON value. It shares no code with src/replication/merging.
 * Objects are maps, which keep the order of their members, and scalars are JSON texts, which keep every digit.
 */
export type Json = string | Json[] | Map<string, Json>;

export function print(value: Json): string {
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) return `[${value.map(print).join(',')}]`;
  return `{${[...value].map(([name, one]) => `${JSON.stringify(name)}:${print(one)}`).join(',')}}`;
}

export function parse(text: string): Json {
  // The prefix stops JavaScript from moving members such as "7" to the front.
  const prefixed = text.replace(/"((?:[^"\\]|\\.)*)"(:?)/g, (all, name, colon) =>
    colon ? `"_${name}":` : all,
  );
  return JSON.parse(prefixed, (_name, value, context?: { source?: string }) => {
    if (value === null || typeof value !== 'object') return context!.source;
    if (Array.isArray(value)) return value;
    return new Map(Object.entries(value).map(([name, one]) => [name.slice(1), one]));
  });
}

/** Returns a number in hundredths, or undefined for any other value. */
function hundredths(value: Json): bigint | undefined {
  const match = typeof value === 'string' && /^(-?\d+)(?:\.(\d+))?(?:e(\d))?$/.exec(value);
  if (!match) return undefined;
  const [, whole, fraction = '', exponent = '0'] = match;
  return BigInt(whole + fraction.padEnd(2, '0')) * 10n ** BigInt(exponent);
}

function sum(a: bigint, b: bigint): string {
  const digits = String(a + b < 0n ? -(a + b) : a + b).padStart(3, '0');
  const text = `${digits.slice(0, -2)}.${digits.slice(-2)}`.replace(/0+$/, '').replace(/\.$/, '');
  return a + b < 0n ? `-${text}` : text;
}

function equals(a: Json, b: Json): boolean {
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((one, index) => equals(one, b[index]!));
  if (a instanceof Map && b instanceof Map)
    return (
      a.size === b.size && [...a].every(([name, one]) => b.has(name) && equals(one, b.get(name)!))
    );
  return (hundredths(a) ?? a) === (hundredths(b) ?? b);
}

export class Refused extends Error {}

const namesOf = (path: string): string[] =>
  path
    .split('/')
    .slice(1)
    .map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'));

/** Returns the value after an edit; undefined stands for no value. Throws `Refused` if the edit does not fit. */
export function apply(
  value: Json | undefined,
  edit: Edit,
  names = namesOf(edit.path),
): Json | undefined {
  const { kind } = edit;
  if (kind === 'unset' && edit.path === '') throw new Refused();
  if (value === undefined && (kind === 'unset' || kind === 'remove')) return undefined;
  const [name, ...rest] = names;
  if (name !== undefined) {
    if (value !== undefined && !(value instanceof Map)) throw new Refused();
    const members = new Map(value);
    const member = apply(members.get(name), edit, rest);
    if (member === undefined) members.delete(name);
    else members.set(name, member);
    return members;
  }
  if (kind === 'unset') return undefined;
  const given = parse(edit.value);
  if (kind === 'set') return given;
  if (kind === 'increment') {
    const start = hundredths(value ?? '0');
    if (start === undefined) throw new Refused();
    return sum(start, hundredths(given)!);
  }
  const list = value ?? [];
  if (!Array.isArray(list)) throw new Refused();
  if (kind === 'remove') return list.filter((one) => !equals(one, given));
  return list.some((one) => equals(one, given)) ? list : [...list, given];
}

/** Returns a value with its lists and members shuffled, and some elements dropped, repeated or inserted. */
export function rearranged(value: Json, choices: readonly number[]): Json {
  let used = 0;
  const choose = (count: number): number => choices[used++ % choices.length]! % count;
  const shuffled = <T>(items: readonly T[]): T[] =>
    items.reduce<T[]>((all, one) => all.toSpliced(all.length - choose(all.length + 1), 0, one), []);
  const visit = (one: Json): Json => {
    if (typeof one === 'string') return one;
    const kept = <T>(item: T): T[] =>
      [[item], [item], [item], [item], [], [item, item]][choose(6)]!;
    if (!Array.isArray(one))
      return new Map(
        shuffled([...one].flatMap(kept)).map(([name, member]) => [name, visit(member)]),
      );
    const more = choose(3) === 1 ? [parse(elements[choose(elements.length)]!)] : [];
    return shuffled([...one.slice(0, 8).flatMap(kept), ...more]);
  };
  return visit(value);
}

// Use few names and values, so that operations often collide.
const elements = [
  '"a"',
  '"b"',
  '"c"',
  '1',
  '1.0',
  '[2,1]',
  '{"x":1,"y":[2]}',
  '{"y":[2.0],"x":1}',
  '{"y":[2],"x":1}',
];
const scalars = [
  '0',
  '5',
  '1.50',
  '1e2',
  '-0.25',
  '9007199254740993',
  '"t"',
  '"\\",:"',
  'null',
  'true',
];
const element = fc.constantFrom(...elements);
const list = fc.array(element.map(parse), { maxLength: 4 });
const objectOf = (member: fc.Arbitrary<Json>): fc.Arbitrary<Json> =>
  fc
    .array(fc.tuple(fc.constantFrom('l', 'n', 'o', '7', 'a/b'), member), { maxLength: 3 })
    .map((members) => new Map(members));
const leaf = fc.oneof(fc.constantFrom(...scalars), list);
const member = fc.oneof(leaf, objectOf(leaf));
const document = fc.oneof(
  { weight: 9, arbitrary: objectOf(member) },
  { weight: 1, arbitrary: leaf },
);

const anyPath = fc.constantFrom(
  '',
  '/l',
  '/n',
  '/o',
  '/7',
  '/a~1b',
  '/o/l',
  '/o/n',
  '/o/7',
  '/l/0',
  '/l/-',
);
const mostly = (...paths: string[]) =>
  fc.oneof({ weight: 5, arbitrary: fc.constantFrom(...paths) }, { weight: 1, arbitrary: anyPath });
const editOf = (kind: Edit['kind'], path: fc.Arbitrary<string>, value: fc.Arbitrary<string>) =>
  fc.record({ kind: fc.constant(kind), path, value }, { noNullPrototype: true });
const edit: fc.Arbitrary<Edit> = fc.oneof(
  { weight: 2, arbitrary: editOf('set', anyPath, member.map(print)) },
  { weight: 1, arbitrary: editOf('set', mostly('/l'), list.map(print)) },
  { weight: 2, arbitrary: editOf('unset', anyPath, fc.constant('')) },
  { weight: 6, arbitrary: editOf('add', mostly('/l', '/l', '/o/l'), element) },
  { weight: 4, arbitrary: editOf('remove', mostly('/l', '/l', '/o/l'), element) },
  {
    weight: 3,
    arbitrary: editOf('increment', mostly('/n', '/o/n'), fc.constantFrom('1', '-1', '0.1', '0')),
  },
);

export type Operation =
  | { readonly kind: 'update'; readonly edits: readonly Edit[]; readonly hasKey: boolean }
  | { readonly kind: 'put'; readonly value: string }
  | { readonly kind: 'rearrange'; readonly choices: readonly number[] }
  | { readonly kind: 'delete' };

export const operation = fc.oneof(
  {
    weight: 12,
    arbitrary: fc.record({
      kind: fc.constant('update'),
      edits: fc.array(edit, { minLength: 1, maxLength: 3 }),
      hasKey: fc.boolean(),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('put'), value: document.map(print) }) },
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('rearrange'),
      choices: fc.array(fc.nat(59), { minLength: 5, maxLength: 9 }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('delete') }) },
) as fc.Arbitrary<Operation>;

/** Returns the text that an operation other than an update saves, given the text that was read; null for a delete. */
export function savedBy(
  one: Exclude<Operation, { kind: 'update' }>,
  read: string | null,
): string | null {
  if (one.kind === 'rearrange') return print(rearranged(parse(read ?? '{}'), one.choices));
  return one.kind === 'put' ? one.value : null;
}

/** Returns the text that must be read after an operation, or 'refused'. */
export function expectedAfter(one: Operation, read: string | null): string | null {
  if (one.kind !== 'update') return savedBy(one, read);
  try {
    const start = read === null ? undefined : parse(read);
    const value = one.edits.reduce<Json | undefined>((all, next) => apply(all, next), start);
    return value === undefined ? null : print(value);
  } catch (error) {
    if (error instanceof Refused) return 'refused';
    throw error;
  }
}
