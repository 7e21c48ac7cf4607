import { elementTexts, memberTexts } from '../../../src/base/json/source.ts';
import { objectText } from '../../../src/base/json/tree.ts';

/**
 * Merges one or more concurrent JSON values, given newest first. The result has the members and elements of all values, and the
 * newest value wins where they differ. It is built from slices of the input, so numbers keep their precision.
 *
 * The result is only a suggestion for the user: data deleted in one version but present in another reappears.
 */
export function mergeJson(texts: readonly string[]): string {
  return texts.map((text) => text.trim()).reduce(merge);
}

function merge(newer: string, older: string): string {
  if (newer.startsWith('{') && older.startsWith('{')) {
    const members = new Map(memberTexts(newer));
    for (const [name, text] of memberTexts(older)) {
      const kept = members.get(name);
      members.set(name, kept === undefined ? text : merge(kept, text));
    }
    return objectText(members);
  }
  if (!newer.startsWith('[') || !older.startsWith('[')) return newer;
  const elements = elementTexts(newer);
  const seen = new Set(elements);
  return `[${[...elements, ...elementTexts(older).filter((text) => !seen.has(text))].join(',')}]`;
}
