/** The keyspaces that a new API key may use, or a validation error. Undefined `patterns` allows every keyspace. */
export type ParsedPatterns =
  | { readonly patterns: readonly string[] | undefined }
  | { readonly problem: string };

/** Parses a comma-separated list. Rejects input such as `all`, which could mean either every keyspace or one name. */
export function parsePatterns(text: string): ParsedPatterns {
  if (text.trim() === '') return { patterns: undefined };
  const names = text.split(',').flatMap((pattern) => pattern.trim() || []);
  const allowAllHint = 'Leave the field empty to allow every keyspace.';
  if (names.length === 0)
    return { problem: `The list contains no keyspace names. ${allowAllHint}` };
  const ambiguous = names.find((pattern) => /^(all|any|every)$/i.test(pattern));
  if (ambiguous !== undefined)
    return {
      problem: `${allowAllHint} For a keyspace named ${ambiguous}, type "${ambiguous}" with the quotes.`,
    };
  return { patterns: names.map((pattern) => pattern.replace(/^"(.+)"$/, '$1')) };
}
