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
