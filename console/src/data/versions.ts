import { memberTexts, tokensOf } from '../../../src/base/json/source.ts';
import type { StateFragment } from '../api/operations.generated.ts';

type Versions = Pick<StateFragment, 'siblings'>;

/** Returns a key's JSON texts: one, unless it is in conflict. In a MERGE keyspace, later siblings are writes that lost. */
export function versionsOf({ siblings, inConflict }: StateFragment): readonly string[] {
  return siblings.slice(0, inConflict ? undefined : 1).flatMap(({ json }) => json ?? []);
}

/** Compares live versions, because the revision also increases on consensus rounds that write nothing. */
export function hasChanged(baseState: Versions | undefined, current: Versions): boolean {
  const describe = (state: Versions | undefined): string =>
    (state?.siblings ?? []).map(({ writtenAt, json }) => `${writtenAt} ${json}`).join('\n');
  return describe(baseState) !== describe(current);
}

export function isObject(json: string | undefined): boolean {
  return json?.trimStart().startsWith('{') === true;
}

/**
 * Ignores whitespace, the spelling of strings and the order of an object's members, but not a number's digits. It
 * does not use `canonicalText`, which rounds numbers in browsers whose `JSON.parse` does not report source text.
 */
export function isSameJson(a: string | undefined, b: string | undefined): boolean {
  if (a === b || a === undefined || b === undefined) return a === b;
  if (!isObject(a) || !isObject(b)) return compactJson(a) === compactJson(b);
  const [ours, theirs] = [memberTexts(a), memberTexts(b)];
  return (
    ours.size === theirs.size &&
    [...ours].every(([name, text]) => isSameJson(text, theirs.get(name)))
  );
}

/** Removes whitespace and escapes strings as `JSON.stringify` does, but leaves numbers alone. */
function compactJson(json: string): string {
  const respell = (token: string): string =>
    token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : token;
  return Array.from(tokensOf(json), respell).join('');
}
