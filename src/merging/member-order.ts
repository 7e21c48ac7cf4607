/**
 * Restores the order in which the members of objects were written.
 *
 * Parts, fingerprints and merging use canonical JSON, whose members are sorted. The written order exists only in the
 * `value` text of a version, and each write carries it over from the previous text. Nothing here changes what a
 * document contains.
 */
import type { Edit } from './edit.ts';
import { canonicalText, equalityKey, objectText } from '../json/tree.ts';
import { namesIn } from '../json/pointer.ts';

/** A JSON value whose objects keep their member order. `JSON.parse` would move names such as "7" to the front. */
type Ordered = string | Ordered[] | Map<string, Ordered>;

/** Reorders the members of `value` to follow `sources`, which are JSON texts, newest first. */
export function inOrderOf(value: string, sources: readonly (string | null)[]): string {
  if (!hasSeveralMembers(value)) return value;
  const models = sources.flatMap((text) => (text === null ? [] : [parse(text)]));
  return arrange(parse(value), models);
}

/** Reorders the members of `next`, the result of a write, as if the write had been applied to the text `previous`. */
export function inWrittenOrder(
  next: string,
  write: { previous: string | null; edits: readonly Edit[] | 'PUT'; value: string | null },
): string {
  const { previous, edits, value } = write;
  if (edits === 'PUT') return inOrderOf(next, [value, previous]);
  if (!hasSeveralMembers(next)) return next;
  const root = new Map<string, Ordered>(previous === null ? [] : [['', parse(previous)]]);
  const keys = new Map<Ordered, string>();
  for (const edit of edits) replay(root, edit, keys);
  return arrange(parse(next), [...root.values()]);
}

/** A cheap check that can return false positives. */
function hasSeveralMembers(text: string): boolean {
  return text.includes('{"') && text.includes(',"');
}

/** Applies the part of an edit that affects member order. `root` holds the document under the name "". */
function replay(
  root: Map<string, Ordered>,
  { kind, path, value }: Edit,
  keys: Map<Ordered, string>,
): void {
  const isRemoval = kind === 'unset' || kind === 'remove';
  let [parent, name] = [root, ''];
  for (const next of namesIn(path)) {
    const existing = parent.get(name);
    const child = existing instanceof Map ? existing : new Map<string, Ordered>();
    if (!isRemoval) parent.set(name, child);
    [parent, name] = [child, next];
  }
  const existing = parent.get(name);
  if (kind === 'unset') parent.delete(name);
  else if (kind === 'set' || kind === 'increment') parent.set(name, parse(value));
  else if (kind === 'add' && !Array.isArray(existing)) parent.set(name, [parse(value)]);
  else if (Array.isArray(existing)) {
    const element = parse(value);
    if (kind === 'add') existing.push(element);
    else if (typeof element !== 'string') parent.set(name, withoutElement(existing, element, keys));
  }
}

function withoutElement(list: Ordered[], element: Ordered, keys: Map<Ordered, string>): Ordered[] {
  const key = keyOf(element);
  return list.filter((item) => {
    if (typeof item === 'string') return true;
    if (!keys.has(item)) keys.set(item, keyOf(item));
    return keys.get(item) !== key;
  });
}

function arrange(value: Ordered, models: readonly Ordered[]): string {
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) return arrangeList(value, models);
  const objects = models.filter((model) => model instanceof Map);
  const names = [...value.keys()];
  // The newest model that has every member decides. Otherwise members appear in the order of their first write.
  const complete = objects.find((model) => names.every((name) => model.has(name)));
  const written = (complete ? [complete] : objects.toReversed()).flatMap((item) => [
    ...item.keys(),
  ]);
  const members = [...new Set([...written, ...names])].flatMap((name): [string, string][] => {
    const member = value.get(name);
    if (member === undefined) return [];
    const inner = objects.map((model) => model.get(name)).filter((item) => item !== undefined);
    return [[name, arrange(member, inner)]];
  });
  return objectText(members);
}

/** Elements have no names, so each one follows the next unused model element that equals it. */
function arrangeList(list: readonly Ordered[], models: readonly Ordered[]): string {
  const candidates = models
    .flatMap((model) => (Array.isArray(model) ? model : []))
    .filter((item) => typeof item !== 'string');
  const unused = Map.groupBy(candidates.reverse(), keyOf);
  const texts = list.map((element) =>
    print(element, typeof element === 'string' ? undefined : unused.get(keyOf(element))?.pop()),
  );
  return `[${texts.join(',')}]`;
}

/** Prints a value with the member order of `twin`, which must be an equal value. */
function print(value: Ordered, twin: Ordered = value): string {
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) {
    const twins = Array.isArray(twin) ? twin : value;
    return `[${value.map((element, index) => print(element, twins[index])).join(',')}]`;
  }
  const twins = twin instanceof Map ? twin : value;
  return objectText([...twins].map(([name, item]) => [name, print(value.get(name) ?? item, item)]));
}

function keyOf(value: Ordered): string {
  return equalityKey(canonicalText(print(value)));
}

/** Parses valid JSON. If a member name repeats, the last value wins. */
function parse(text: string): Ordered {
  const token = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s,:[\]{}"]+/g;
  const next = (): string => {
    const match = token.exec(text);
    if (!match) throw new Error('Unexpected end of JSON text.');
    return match[0];
  };
  const read = (first: string): Ordered => {
    if (first === '[') {
      const list: Ordered[] = [];
      for (let item = next(); item !== ']'; item = next()) list.push(read(item));
      return list;
    }
    if (first !== '{') return first;
    const members = new Map<string, Ordered>();
    for (let name = next(); name !== '}'; name = next())
      members.set(JSON.parse(name) as string, read(next()));
    return members;
  };
  return read(next());
}
