/** The conditions of an index query, as `parseScalar` reads them. An empty string is an input that was left blank. */
export interface Conditions {
  /** One text for each leading field. It has no blanks at its end. */
  readonly equal: readonly string[];
  /** The bounds and the prefix apply to the next field. The prefix is plain text. */
  readonly from: string;
  readonly to: string;
  readonly prefix: string;
}

export const noConditions: Conditions = { equal: [], from: '', to: '', prefix: '' };

/** Returns the name of the input for one of `equal`. The other inputs are named after their members. */
export function equalInput(position: number): string {
  return `eq${position + 1}`;
}

export function withEqual<Query extends Conditions>(
  query: Query,
  position: number,
  text: string,
): Query {
  const length = Math.max(query.equal.length, position + 1);
  const equal = Array.from({ length }, (_, at) => query.equal[at] ?? '');
  return { ...query, equal: withoutTrailingBlanks(equal.with(position, text)) };
}

export function withoutTrailingBlanks(texts: readonly string[]): readonly string[] {
  return texts.slice(0, texts.findLastIndex((text) => text !== '') + 1);
}

/** Removes the conditions that the form has no input for. */
export function fitToFields<Query extends Conditions>(
  query: Query,
  fields: readonly unknown[],
): Query {
  const equal = withoutTrailingBlanks(query.equal.slice(0, fields.length));
  return { ...query, ...(equal.length === fields.length && noConditions), equal };
}

/** Returns a message for each invalid input, by the input's name. `labels` names the fields. */
export function findProblems(
  conditions: Conditions,
  labels: readonly string[],
): Map<string, string> {
  const { equal, from, to, prefix } = conditions;
  const problems = new Map<string, string>();
  const values = equal.map((text, position) => [equalInput(position), text] as const);
  for (const [input, text] of [...values, ['from', from], ['to', to]]) {
    const scalar = parseScalar(text);
    if ('problem' in scalar) problems.set(input, scalar.problem);
  }
  if (equal.includes('')) {
    const later = labels[equal.length - 1] ?? 'a later field';
    const message = `Enter a value here to match ${later}, because an index matches its fields in order.`;
    problems.set(equalInput(equal.indexOf('')), message);
  }
  // The API would read a null bound as "no bound", and return everything.
  if (to === 'null') problems.set('to', 'No value sorts before null. Clear this bound.');
  if (prefix !== '' && (from !== '' || to !== ''))
    problems.set('prefix', 'Use either a prefix or bounds, not both.');
  return problems;
}

/** The variables that `find` and `changes` share. Those that end in `Json` hold JSON text. */
export interface IndexSelection {
  readonly index: string;
  readonly equalJson: readonly string[];
  readonly fromJson?: string;
  readonly toJson?: string;
  readonly prefix?: string;
}

/** Converts conditions that have no problems. */
export function toSelection(
  index: string,
  { equal, from, to, prefix }: Conditions,
): IndexSelection {
  return {
    index,
    equalJson: equal.map(jsonOf),
    ...(from !== '' && { fromJson: jsonOf(from) }),
    ...(to !== '' && { toJson: jsonOf(to) }),
    ...(prefix !== '' && { prefix }),
  };
}

function jsonOf(text: string): string {
  const scalar = parseScalar(text);
  if ('problem' in scalar) throw new Error(scalar.problem);
  return scalar.json;
}

export type Scalar =
  | { readonly type: 'string' | 'number' | 'boolean' | 'null'; readonly json: string }
  | { readonly problem: string };

const jsonNumber = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

/**
 * Reads typed text as a JSON scalar, or as a plain string if it does not look like JSON. A number keeps its exact
 * digits. `json` is always one valid JSON value, so it is safe to insert in a request verbatim.
 */
export function parseScalar(text: string): Scalar {
  if (text === 'null') return { type: 'null', json: text };
  if (text === 'true' || text === 'false') return { type: 'boolean', json: text };
  if (jsonNumber.test(text)) return { type: 'number', json: text };
  if (/^[[{]/.test(text))
    return {
      problem:
        'An index cannot match a list or an object. Enter one value, or put a string in double quotes.',
    };
  if (!text.startsWith('"')) return { type: 'string', json: JSON.stringify(text) };
  try {
    return { type: 'string', json: JSON.stringify(JSON.parse(text)) };
  } catch {
    return {
      problem:
        'A quoted string must end with a double quote. Inside it, write \\" for a quote and \\\\ for a backslash.',
    };
  }
}
