/** Formats a count with its noun: "1 key", "2 keys". Pass `many` if the plural is irregular. */
export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

/** Puts "a" or "an" before a name, by the usual pronunciation of its first letters: "an Issue", "a User". */
export function withArticle(name: string): string {
  const startsWithVowel = /^(?!eu|on[ce])[aeio]|^u(?![^aeiou][aeiou]|r[il])|^h(our|onor)/i.test(
    name,
  );
  return `${startsWithVowel ? 'an' : 'a'} ${name}`;
}
