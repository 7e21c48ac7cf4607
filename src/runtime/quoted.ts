/** What JSON writes as it is: printable ASCII but for the quote and the backslash. */
const plain = /^[ !#-[\]-~]*$/;

/** `JSON.stringify` of a name or a key, at a third of its cost. */
export function quoted(text: string): string {
  return plain.test(text) ? `"${text}"` : JSON.stringify(text);
}
