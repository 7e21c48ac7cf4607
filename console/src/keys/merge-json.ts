import {
  elementSpans,
  memberSpans,
  rootSource,
  type JsonSource,
} from '../../../src/json/source.ts';

/**
 * Merges concurrent JSON values, given newest first. The result has the members and elements of all values, and the
 * newest value wins where they differ. It is built from slices of the input, so numbers keep their precision.
 *
 * The result is only a suggestion for the user: data deleted in one version but present in another reappears.
 */
export function mergeJson(texts: readonly string[]): string {
  const [newest, ...others] = texts.map(rootSource);
  if (!newest) throw new Error('mergeJson requires at least one value.');
  return others.reduce((merged, other) => merge(rootSource(merged), other), textOf(newest));
}

function merge(newer: JsonSource, older: JsonSource): string {
  const kinds = [newer, older].map(({ text, span }) => text[span.start]);
  if (kinds[0] === '{' && kinds[1] === '{') return mergeObjects(newer, older);
  if (kinds[0] === '[' && kinds[1] === '[') return mergeArrays(newer, older);
  return textOf(newer);
}

function mergeObjects(newer: JsonSource, older: JsonSource): string {
  const [newerMembers, olderMembers] = [parseMembers(newer), parseMembers(older)];
  const names = new Set([...newerMembers.keys(), ...olderMembers.keys()]);
  const fields = [...names].map((name) => {
    const [newerValue, olderValue] = [newerMembers.get(name), olderMembers.get(name)];
    const value =
      newerValue && olderValue
        ? merge(newerValue, olderValue)
        : textOf(newerValue ?? olderValue ?? newer);
    return `${JSON.stringify(name)}:${value}`;
  });
  return `{${fields.join(',')}}`;
}

export function parseMembers({ text, span }: JsonSource): Map<string, JsonSource> {
  return new Map(
    [...memberSpans(text, span)].map(([name, childSpan]) => [name, { text, span: childSpan }]),
  );
}

/** Appends the elements that only the older array has. */
function mergeArrays(newer: JsonSource, older: JsonSource): string {
  const elementsOf = ({ text, span }: JsonSource): string[] =>
    elementSpans(text, span).map((childSpan) => textOf({ text, span: childSpan }));
  const newerElements = elementsOf(newer);
  const seen = new Set(newerElements);
  return `[${[...newerElements, ...elementsOf(older).filter((text) => !seen.has(text))].join(',')}]`;
}

export function textOf({ text, span }: JsonSource): string {
  return text.slice(span.start, span.end);
}
