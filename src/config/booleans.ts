/** The spellings that `parseBoolean` accepts, for error messages. */
export const booleanSpellings = 'true, false, on, off, yes, no, 1 or 0';

/** Parses a boolean as people write it in an environment variable; undefined if it is none. */
export function parseBoolean(text: string): boolean | undefined {
  const word = text.trim().toLowerCase();
  if (['true', 'on', 'yes', '1'].includes(word)) return true;
  return ['false', 'off', 'no', '0'].includes(word) ? false : undefined;
}
