import { tokensOf } from './source.ts';

/** Pretty-prints valid JSON text. Only whitespace changes, so numbers and strings keep their exact spelling. */
export function formatJson(text: string): string {
  let formatted = '';
  let previous = '';
  let depth = 0;
  for (const token of tokensOf(text)) {
    const followsOpening = previous === '{' || previous === '[';
    const isClosing = token === '}' || token === ']';
    if (followsOpening) depth++;
    if (isClosing) depth--;
    // An empty object or array stays on one line.
    if (previous === ',' || followsOpening !== isClosing) formatted += `\n${'  '.repeat(depth)}`;
    formatted += token === ':' ? ': ' : token;
    previous = token;
  }
  return formatted;
}
