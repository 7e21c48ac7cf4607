import { memberSpans, memberTexts, rootSource } from '../../../../src/base/json/source.ts';
import { objectText } from '../../../../src/base/json/tree.ts';
import type { StateFragment } from '../../api/operations.generated.ts';
import { namesIn } from '../../../../src/base/json/pointer.ts';
import { isObject, isSameJson, versionsOf } from '../../data/versions.ts';
import { valueAt } from '../rows.ts';

/** New JSON texts by the path of a top-level field. Undefined removes the field, and the empty path is the whole value. */
export type Changes = ReadonlyMap<string, string | undefined>;

/** Changes fields of a JSON object. The text of all other fields is copied, so their numbers keep every digit. */
export function applyChanges(json: string, changes: Changes): string {
  let result = json;
  for (const [path, value] of changes) {
    const [name] = namesIn(path);
    result = name === undefined ? (value ?? result) : withMember(result, name, value);
  }
  return result;
}

function withMember(json: string, name: string, value: string | undefined): string {
  const { text, span } = rootSource(json);
  const members = memberSpans(text, span);
  const old = members.get(name);
  if (value === undefined)
    return old ? objectText([...memberTexts(json)].filter(([other]) => other !== name)) : json;
  if (old) return text.slice(0, old.start) + value + text.slice(old.end);
  const separator = members.size > 0 ? ',' : '';
  return `${text.slice(0, span.end - 1).trimEnd()}${separator}${JSON.stringify(name)}:${value}}`;
}

/** The reason why an edit cannot be applied to a row's newer state without the user's consent. */
export type Clash =
  | { readonly kind: 'gone' | 'conflict' | 'replaced' }
  /** Both sides changed these fields, to different values. */
  | { readonly kind: 'fields'; readonly paths: readonly string[] };

/** Returns undefined if `current` differs from `base` only in ways that the changes leave intact. */
export function findClash(
  base: StateFragment,
  current: StateFragment,
  changes: Changes,
): Clash | undefined {
  const [[before], [after]] = [versionsOf(base), versionsOf(current)];
  if (current.inConflict) return { kind: 'conflict' };
  if (after === undefined) return { kind: 'gone' };
  if (before !== undefined && isObject(before) !== isObject(after)) return { kind: 'replaced' };
  const paths = [...changes].flatMap(([path, ours]) => {
    const theirs = valueAt(after, path);
    return isSameJson(theirs, valueAt(before, path)) || isSameJson(theirs, ours) ? [] : [path];
  });
  return paths.length === 0 ? undefined : { kind: 'fields', paths };
}
