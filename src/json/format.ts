/** Pretty-prints valid JSON text. Only whitespace changes, so numbers and strings keep their exact spelling. */
export function formatJson(text: string): string {
  const lines: string[] = [];
  let line = '';
  let depth = 0;
  const endLine = (): void => {
    lines.push(line);
    line = '  '.repeat(depth);
  };
  for (let index = 0; index < text.length; index++) {
    const char = text.charAt(index);
    if (char === '"') {
      const end = endOfString(text, index);
      line += text.slice(index, end);
      index = end - 1;
    } else if (char === '{' || char === '[') {
      const close = skipWhitespace(text, index + 1);
      line += char;
      if ('}]'.includes(text.charAt(close))) {
        line += text.charAt(close);
        index = close;
      } else {
        depth++;
        endLine();
      }
    } else if (char === '}' || char === ']') {
      depth--;
      endLine();
      line += char;
    } else if (char === ',') {
      line += char;
      endLine();
    } else if (char === ':') line += ': ';
    else if (!' \n\r\t'.includes(char)) line += char;
  }
  return [...lines, line].join('\n');
}

function endOfString(text: string, start: number): number {
  for (let index = start + 1; index < text.length; index++) {
    if (text[index] === '\\') index++;
    else if (text[index] === '"') return index + 1;
  }
  return text.length;
}

function skipWhitespace(text: string, from: number): number {
  let index = from;
  while (' \n\r\t'.includes(text.charAt(index)) && index < text.length) index++;
  return index;
}
