import { indexLimits } from '../../../replication/indexing/definition.ts';
import { wordsOf } from '../../../replication/indexing/words.ts';

const { words: maxWords, listEntries: maxSimilarWords } = indexLimits;
const startLength = 3;

/**
 * Returns the message for a text that a `@searchable` field cannot take. A write stores an entry for each word. A search
 * for a prefix reads the record once for each word that has it, so those are limited like the elements of a list.
 */
export function checkWords(text: string): string | undefined {
  if (text.length <= maxSimilarWords) return undefined;
  const words = wordsOf(text);
  if (words.length > maxWords)
    return `Must have at most ${maxWords} different words to be searchable; got ${words.length}.`;
  const counts = new Map<string, number>();
  for (const word of words) {
    const start = word.slice(0, startLength);
    const count = (counts.get(start) ?? 0) + 1;
    if (count > maxSimilarWords)
      return `Must have at most ${maxSimilarWords} different words with the same start to be searchable; more start with ${JSON.stringify(start)}.`;
    counts.set(start, count);
  }
  return undefined;
}
