/** V8 prepares only this much of a pattern. With a longer one, its time can be the product of the two lengths. */
const maxNativeLength = 250;

/** Like `text.includes(part)`, but in linear time. Long parts use the Knuth-Morris-Pratt algorithm. */
export function hasSubstring(text: string, part: string): boolean {
  if (part.length <= maxNativeLength) return text.includes(part);
  const start = part.length > text.length ? -1 : text.indexOf(part.slice(0, maxNativeLength));
  if (start < 0) return false;
  const units = new Uint16Array(part.length).map((_, at) => part.charCodeAt(at));
  /** For each prefix of the part, the length of the longest shorter prefix that it ends with. */
  const borders = new Int32Array(part.length + 1);
  const extend = (matched: number, unit: number): number => {
    let length = matched;
    while (length > 0 && units[length] !== unit) length = borders[length] ?? 0;
    return units[length] === unit ? length + 1 : 0;
  };
  for (let at = 1; at < part.length; at++)
    borders[at + 1] = extend(borders[at] ?? 0, part.charCodeAt(at));
  for (let at = start, matched = 0; at < text.length; at++) {
    matched = extend(matched, text.charCodeAt(at));
    if (matched === part.length) return true;
  }
  return false;
}
