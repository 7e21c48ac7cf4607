/** Decodes UTF-8 or UTF-16, with or without a BOM. Invalid bytes become U+FFFD, which `findInvalidUtf8` detects. */
export function decodeText(bytes: Buffer): string {
  return new TextDecoder(detectEncoding(bytes)).decode(bytes); // TextDecoder strips the BOM.
}

function detectEncoding(bytes: Buffer): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  // Configuration and GraphQL files start with an ASCII character, so a zero byte indicates UTF-16.
  if (first === 0 && second !== 0) return 'utf-16be';
  return second === 0 && first !== 0 ? 'utf-16le' : 'utf-8';
}

/** Matches quoted strings, comments, Unicode spaces and U+FFFD in YAML or GraphQL. */
const tokenPattern =
  /(?<=^|[\s[{,:(-])(?:"(?:\\[^]|[^"\\])*"|'[^']*')|(?<=^|\s)#.*|[\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000]|\ufffd/gmu;

/**
 * Replaces Unicode spaces outside strings and comments with ASCII spaces. Text pasted from web pages often contains
 * non-breaking spaces.
 */
export function normalizeSpaces(text: string): string {
  return text.replace(tokenPattern, (token) => (/^[^\S\t\r\n]$/u.test(token) ? ' ' : token));
}

/** Returns the `line:column` of the first decoding error outside a comment, or undefined. */
export function findInvalidUtf8(text: string): string | undefined {
  for (const { 0: token, index } of text.matchAll(tokenPattern)) {
    if (token.startsWith('#') || !token.includes('\ufffd')) continue;
    const before = text.slice(0, index + token.indexOf('\ufffd')).split('\n');
    return `${before.length}:${(before.at(-1)?.length ?? 0) + 1}`;
  }
  return undefined;
}
