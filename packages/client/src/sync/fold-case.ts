/** Returns one spelling for all strings that differ only in case or Unicode composition. */
export function foldCase(text: string): string {
  // Unicode's case folding keeps the dotless i, has no final sigma, and turns Cherokee into uppercase.
  return text
    .normalize('NFD')
    .replace(/[^ı]+/g, (run) => run.toLowerCase().toUpperCase().toLowerCase())
    .replaceAll('ς', 'σ')
    .replace(/\p{Script=Cherokee}+/gu, (run) => run.toUpperCase())
    .normalize('NFC');
}
