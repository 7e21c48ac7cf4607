/** Returns one spelling for all strings that differ only in case or Unicode composition. */
export function foldCase(text: string): string {
  return text.normalize('NFD').toUpperCase().toLowerCase().replaceAll('ς', 'σ').normalize('NFC');
}
