/** For shorter texts, the fixed per-request overhead covers the parsed form. */
const minChars = 16_384;
/** Budget bytes charged for each parsed value, in addition to its text. */
const bytesPerValue = 8;

const [comma, bracket, brace] = [0x2c, 0x5b, 0x7b] as const;

/**
 * Estimates the extra memory needed to parse a request: 1 MB of `{"a":1}` objects grows to 10 MB, while a 1 MB string
 * does not grow. It runs before parsing, so punctuation inside strings is counted too.
 */
export function estimateParseOverhead(text: string): number {
  if (text.length < minChars) return 0;
  let count = 0;
  for (let index = 0; index < text.length; index++) {
    const char = text.charCodeAt(index);
    if (char === comma || char === bracket || char === brace) count += 1;
  }
  return count * bytesPerValue;
}
