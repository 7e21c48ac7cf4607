import { expect, test } from '@jest/globals';
import { runSeed } from '../../support/seed.ts';
import { runModel } from './model.ts';
import { interceptReads } from './support.ts';

const seeds = (count, first) => Array.from({ length: count }, (_, n) => first + n);

test.each(seeds(20, runSeed))(
  'every client ends with the result of find (seed %i)',
  async (seed) => {
    expect(await runModel(seed)).toEqual([]);
  },
);

const withChanges = (change) => ({
  log: interceptReads(async (read, { filter }) => {
    const page = await read();
    return page.changes ? { ...page, changes: change(page.changes, filter) } : page;
  }),
});

test.each([
  [
    'a log without removed terms',
    withChanges((all) => all.map((one) => ({ ...one, removedTerms: [] }))),
  ],
  ['no catch-up', withChanges((all, { until }) => (until === undefined ? all : []))],
])('the model catches %s', async (_name, defects) => {
  let differences = [];
  for (let seed = 1; seed <= 20 && differences.length === 0; seed++)
    differences = await runModel(seed, defects);
  expect(differences).not.toEqual([]);
});
