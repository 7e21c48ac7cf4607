import { hash } from 'node:crypto';
import { checkBound, checkKey } from '../metadata/keyspaces/key-checks.ts';
import { keyAfter, prefixBounds } from '../../replication/placement/key-bounds.ts';
import { badInput, replaceMarked, StoreError } from '../../base/errors.ts';
import type { IndexDefinition } from '../../replication/indexing/definition.ts';
import { select, type Conditions, type Selection } from '../../replication/indexing/selection.ts';
import { valuePrefix } from '../../replication/indexing/terms.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import type { KeyRange } from '../../replication/replica/change-source.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import type { ChangesArguments } from './change-event.ts';

/**
 * The keys that a subscription follows: one key, a list or a range. A prefix or a whole keyspace is also a range, and a
 * live query's range is that of its key prefix.
 */
export interface Selector extends KeyRange {
  /** Set only for a single key. */
  readonly key: string | undefined;
  /** Set only for a list of keys. They are sorted and distinct, and the range spans them. */
  readonly keys?: readonly string[];
  /** Set only for a live query: at least one part of one index. */
  readonly selections?: readonly Selection[];
}

export const maxListedKeys = 500;

/**
 * Throws BAD_USER_INPUT if the arguments are invalid or select keys in more than one way. It does not look up the
 * index of a live query, so the result has no `selections`.
 */
export function parseSelector(
  keyspace: { tenant: string; storageName: string },
  args: ChangesArguments,
): Selector {
  checkCombination(args);
  const { key, keys, index } = args;
  if (typeof index === 'string')
    return { ...keyspace, key: undefined, ...parsePrefix(args.keyPrefix ?? '', 'keyPrefix') };
  if (keys) return { ...keyspace, key: undefined, ...parseKeys(keys) };
  if (typeof key !== 'string') return { ...keyspace, key: undefined, ...parseRange(args) };
  checkKey(key);
  return { ...keyspace, key, from: key, to: keyAfter(key) };
}

export type QueryConditions = Conditions & { readonly keyPrefix?: string | undefined };

/** Returns the conditions of a live query, as `find` takes them. */
export function parseConditions(args: ChangesArguments): QueryConditions {
  const toJson = (text: string | null | undefined) =>
    typeof text === 'string' ? JSON.stringify(text) : undefined;
  return {
    equal: args.equal ?? undefined,
    prefix: args.prefix ?? undefined,
    from: args.fromValue ?? toJson(args.from),
    to: args.toValue ?? toJson(args.to),
    keyPrefix: args.keyPrefix ?? undefined,
  };
}

/** Returns the conditions of each range of a live query. */
export function parseRanges(args: ChangesArguments): readonly QueryConditions[] {
  const conditions = parseConditions(args);
  return (
    args.ranges?.map((range) => ({ keyPrefix: conditions.keyPrefix, ...range })) ?? [conditions]
  );
}

/** Like `select`, with errors that name the arguments of `changes`. */
export function parseSelections(index: IndexDefinition, args: ChangesArguments): Selection[] {
  try {
    return parseRanges(args).map((conditions) => select(index, conditions));
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const nameOf = (name: unknown): string =>
      (name === 'from' || name === 'to') && typeof args[`${name}Value`] === 'string'
        ? `${name}Value`
        : String(name);
    const message = replaceMarked(error.phrase, 'name', nameOf);
    const field = nameOf(error.details['field']);
    throw new StoreError(error.code, message, { ...error.details, field });
  }
}

type ArgumentName = keyof ChangesArguments;

const exclusions: readonly (readonly [ArgumentName, readonly ArgumentName[]])[] = [
  ['keys', ['key', 'prefix', 'from', 'to', 'index']],
  ['index', ['key']],
  ['fromValue', ['from', 'prefix']],
  ['toValue', ['to', 'prefix']],
];

function checkCombination(args: ChangesArguments): void {
  const has = (name: ArgumentName): boolean => args[name] !== undefined && args[name] !== null;
  for (const [name, excluded] of exclusions) {
    const other = has(name) ? excluded.find(has) : undefined;
    if (other) throw badInput(`Pass either "${name}" or "${other}", not both.`, name);
  }
  if (has('index')) return;
  if (has('keyPrefix'))
    throw badInput('Argument "keyPrefix" needs "index". Without one, use "prefix".', 'keyPrefix');
  const stray = (['equal', 'fromValue', 'toValue'] as const).find(has);
  if (stray)
    throw badInput(`Argument "${stray}" selects by indexed values, so it needs "index".`, stray);
  if ([has('key'), has('prefix'), has('from') || has('to')].filter(Boolean).length > 1)
    throw badInput('Pass at most one of "key", "prefix" and "from"/"to".', 'key');
}

function parseKeys(listed: readonly string[]): Pick<Selector, 'keys' | 'from' | 'to'> {
  const keys = [...new Set(listed)];
  if (keys.length < 1 || keys.length > maxListedKeys) {
    const advice =
      keys.length < 1 ? 'Omit it to follow all keys.' : 'Use several subscriptions, or a prefix.';
    const message = `Argument "keys" must have 1 to ${maxListedKeys} different keys; got ${keys.length}. ${advice}`;
    throw badInput(message, 'keys', { limit: maxListedKeys, value: keys.length });
  }
  for (const key of keys) checkKey(key, 'keys');
  keys.sort(compareKeys);
  return { keys, from: keys[0] ?? '', to: keyAfter(keys.at(-1) ?? '') };
}

function parsePrefix(prefix: string, name: ArgumentName): Pick<Selector, 'from' | 'to'> {
  const { from = '', to } = prefixBounds(checkBound(prefix, name));
  return { from, to };
}

function parseRange({ prefix, from, to }: ChangesArguments): Pick<Selector, 'from' | 'to'> {
  if (typeof prefix === 'string') return parsePrefix(prefix, 'prefix');
  if (typeof from === 'string') checkBound(from, 'from');
  if (typeof to === 'string') checkBound(to, 'to');
  if (typeof to === 'string' && compareKeys(from ?? '', to) >= 0) {
    throw badInput('The range is empty: "from" must sort before "to".', 'to');
  }
  return { from: from ?? '', to: to ?? undefined };
}

/** Returns the keys that the selector names one by one, or undefined for a range. */
export function listedKeys({
  key,
  keys,
}: Pick<Selector, 'key' | 'keys'>): readonly string[] | undefined {
  return key === undefined ? keys : [key];
}

export function matchesKey(selector: Selector, key: string): boolean {
  return (
    listedKeys(selector)?.includes(key) ??
    (compareKeys(key, selector.from) >= 0 &&
      (selector.to === undefined || compareKeys(key, selector.to) < 0))
  );
}

/** Returns the values that a cursor's signature covers, which tie it to one tenant, keyspace and selection. */
export function cursorBinding(selector: Selector): readonly string[] {
  const { tenant, storageName, from, to, keys, selections } = selector;
  if (keys) return [tenant, storageName, digestOfKeys(keys), 'keys'];
  if (selections)
    return [tenant, storageName, describeAll(selections), 'index', ...(from ? [from] : [])];
  return [tenant, storageName, from, to === undefined ? 'open' : `to ${to}`];
}

/** Keeps the cost of signing a cursor independent of the number of keys. */
const digestOfKeys = memoize((keys: readonly string[]) =>
  hash('sha256', JSON.stringify(keys), 'base64url'),
);

const describeAll = memoize((selections: readonly Selection[]): string => {
  const texts = selections.map(describe);
  return texts.length === 1 ? texts.join() : digestOfKeys(texts);
});

/** Omits the index's ID, so that the cursor is recognized after a restore, which may assign another. */
function describe({ index, from, to }: Selection): string {
  const { length } = valuePrefix(index);
  const { name, fields, caseInsensitiveFields = [], decimalFields, defaults } = index;
  return JSON.stringify([
    name,
    fields,
    from.slice(length),
    to.slice(length),
    ...caseInsensitiveFields,
    ...(index.accentInsensitiveFields ?? []),
    ...((decimalFields ?? defaults) ? [{ decimalFields, defaults }] : []),
    ...(index.conversions ?? []),
    ...(index.decodings ? [{ isConverting: 'isConverting' in index && index.isConverting }] : []),
  ]);
}
