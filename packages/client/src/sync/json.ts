import { formatPointer, numberAt, parsePointer } from './json-pointer.ts';

type Members = Readonly<Record<string, unknown>>;

/** A change to a document in a MERGE keyspace. A path is a JSON Pointer or an array of member names. */
export type DocumentChange =
  | { readonly set: { readonly path: Path; readonly value: unknown } }
  | { readonly unset: { readonly path: Path } }
  | { readonly add: { readonly path: Path; readonly value: unknown } }
  | { readonly remove: { readonly path: Path; readonly value: unknown } }
  | { readonly increment: { readonly path: Path; readonly by?: number } & Bounds };

/** Inclusive bounds on the result of an increment. The gateway rejects the whole write if it would cross one. */
export interface Bounds {
  readonly min?: number | undefined;
  readonly max?: number | undefined;
}

/** Returns the bounds that a change sets. Throws TypeError for NaN or null, which the gateway would read as no bound. */
export function boundsOf(change: DocumentChange): Bounds | undefined {
  if (!('increment' in change)) return undefined;
  const { min, max } = change.increment;
  const given = [min, max].filter((bound) => bound !== undefined);
  if (given.every(Number.isFinite)) return given.length > 0 ? { min, max } : undefined;
  throw new TypeError('The "min" and "max" of an increment must be finite numbers, or undefined.');
}

export type Path = string | readonly string[];

/** Returns a path as a JSON Pointer. */
export function pointerOf(path: Path): string {
  return typeof path === 'string' ? path : formatPointer(path);
}

/** Returns changes as the gateway takes them, with every path as a JSON Pointer. */
export function withPointers(changes: readonly DocumentChange[]): object[] {
  return changes.map((change) =>
    Object.fromEntries(
      Object.entries(change as Record<string, { path: Path }>).map(([kind, args]) => [
        kind,
        { ...args, path: pointerOf(args.path) },
      ]),
    ),
  );
}

function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function memberOf(value: unknown, name: string): unknown {
  return isObject(value) && Object.hasOwn(value, name) ? value[name] : undefined;
}

/** Returns a copy of a value as the gateway would store it: a Date becomes a string, undefined members are dropped. */
export function toJson(value: unknown): unknown {
  const text = JSON.stringify(value) as string | undefined;
  if (text === undefined || text === 'null')
    throw new TypeError(
      `A value must be JSON other than null; got ${String(value)}. Use remove() to delete the key.`,
    );
  return JSON.parse(text);
}

/** Compares JSON values, ignoring the order of members. */
export function sameJson(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, index) => sameJson(item, b[index]));
  if (!isObject(a) || !isObject(b)) return false;
  const names = Object.keys(a);
  return (
    names.length === Object.keys(b).length &&
    names.every((name) => sameJson(a[name], memberOf(b, name)))
  );
}

/**
 * Performs a three-way merge, applying the edit from `base` to `mine` onto `theirs`. Undefined represents a missing
 * value. Objects merge by member and lists by element. If both sides changed the same scalar, `mine` wins and `onClash`
 * is called.
 */
export function rebase(
  base: unknown,
  mine: unknown,
  theirs: unknown,
  onClash?: (mine: unknown, theirs: unknown) => void,
): unknown {
  if (sameJson(base, theirs)) return mine;
  if (sameJson(base, mine)) return theirs;
  if (isObject(theirs) && isObject(mine ?? base) && mine !== null)
    return rebaseMembers([base, mine, theirs], onClash);
  if (Array.isArray(mine) && Array.isArray(theirs))
    return rebaseElements(Array.isArray(base) ? base : [], mine, theirs);
  onClash?.(mine, theirs);
  // A change survives a concurrent deletion, as it does on the gateway.
  return mine === undefined ? theirs : mine;
}

function rebaseMembers(
  [base, mine, theirs]: readonly [unknown, unknown, Members],
  onClash: Parameters<typeof rebase>[3],
): unknown {
  const names = new Set([...Object.keys(mine ?? {}), ...Object.keys(theirs)]);
  const members = [...names]
    .map((name) => {
      const merged = rebase(
        memberOf(base, name),
        memberOf(mine, name),
        memberOf(theirs, name),
        onClash,
      );
      return [name, merged] as const;
    })
    .filter(([, value]) => value !== undefined);
  return mine === undefined && members.length === 0 ? undefined : Object.fromEntries(members);
}

function rebaseElements(base: unknown[], mine: unknown[], theirs: unknown[]): unknown[] {
  const removedByMe = without(base, mine);
  const removedByThem = without(without(base, theirs), removedByMe);
  const addedByThem = without(without(theirs, base), without(mine, base));
  return [...without(mine, removedByThem), ...addedByThem];
}

/** Removes one occurrence from `list` for each of `items`. */
function without(list: readonly unknown[], items: readonly unknown[]): unknown[] {
  const rest = [...list];
  for (const item of items) {
    const index = rest.findIndex((element) => sameJson(element, item));
    if (index >= 0) rest.splice(index, 1);
  }
  return rest;
}

function has(list: readonly unknown[], item: unknown): boolean {
  return list.some((element) => sameJson(element, item));
}

/** Predicts the document after an `update`. The gateway decides whether the changes are valid. */
export function withChanges(document: unknown, changes: readonly DocumentChange[]): unknown {
  return changes.reduce(withChange, document);
}

function withChange(document: unknown, change: DocumentChange): unknown {
  const updateAt = (path: Path, transform: (old: unknown) => unknown): unknown =>
    replaceAt(document, parsePointer(pointerOf(path)), transform);
  const listOf = (old: unknown): unknown[] => (Array.isArray(old) ? old : []);
  if ('set' in change) return updateAt(change.set.path, () => change.set.value);
  if ('unset' in change) return updateAt(change.unset.path, () => undefined);
  if ('increment' in change)
    return updateAt(change.increment.path, (old) => numberAt(old, '') + (change.increment.by ?? 1));
  if ('add' in change) {
    const { path, value } = change.add;
    return updateAt(path, (old) => (has(listOf(old), value) ? old : [...listOf(old), value]));
  }
  const { path, value } = change.remove;
  return updateAt(path, (old) =>
    Array.isArray(old) ? old.filter((element) => !sameJson(element, value)) : old,
  );
}

function replaceAt(
  value: unknown,
  [name, ...rest]: readonly string[],
  transform: (old: unknown) => unknown,
): unknown {
  if (name === undefined) return transform(value);
  if (value !== undefined && !isObject(value)) return value;
  const next = replaceAt(memberOf(value, name), rest, transform);
  if (next !== undefined) return { ...value, [name]: next };
  return value && Object.fromEntries(Object.entries(value).filter(([other]) => other !== name));
}
