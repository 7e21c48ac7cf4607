/**
 * Removes insignificant whitespace from multi-line JSON. Single-line JSON is returned unchanged. Numbers, escapes and
 * member order are preserved exactly.
 */
export function oneLine(json: string): string {
  if (!/[\r\n]/.test(json)) return json;
  let isInString = false;
  return json.replace(/\\.|"|[ \t\r\n]+/g, (token) => {
    if (token === '"') isInString = !isInString;
    return isInString || token === '"' ? token : '';
  });
}
