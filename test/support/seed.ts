const defaultSeed = 1;
const maxSeed = 2 ** 31 - 1;

/** Parses the value of `QUORATE_TEST_SEED`. An unset or empty value gives the default. */
export function parseSeed(text: string | undefined): number {
  if (text === undefined || text === '') return defaultSeed;
  const seed = Number(text);
  if (/^\d+$/.test(text) && seed >= 1 && seed <= maxSeed) return seed;
  throw new Error(`QUORATE_TEST_SEED must be an integer from 1 to ${maxSeed}; got "${text}".`);
}

/** The seed of this run. Property tests, the simulator, the soak and random workloads all start from it. */
export const runSeed = parseSeed(process.env['QUORATE_TEST_SEED']);
