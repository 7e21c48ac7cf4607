import type { Tally } from './history.ts';
import type { Model } from './model.ts';

/** Checks that a record which matches throughout a query is in its result exactly once. */
export function checkTallies({ history }: Model): readonly string[] {
  return history.tallies.flatMap((tally) =>
    problemsOf(tally).map((problem) => `${tally.description} ${problem}`),
  );
}

function problemsOf({ certain, possible, found }: Tally): readonly string[] {
  if (typeof found === 'number')
    return found < certain.length || found > possible.length
      ? [`counts ${found} cards instead of ${certain.length} to ${possible.length}`]
      : [];
  return [
    ...certain.filter((bit) => !found.includes(bit)).map((bit) => `omits the card ${bit}`),
    ...found.filter((bit) => !possible.includes(bit)).map((bit) => `wrongly has the card ${bit}`),
    ...(new Set(found).size < found.length ? ['has a card twice'] : []),
  ];
}
