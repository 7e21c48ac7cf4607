import { sharedPagesThatDiffer } from '../scripts/indexes.ts';
import { repairBeforeRetry } from '../scripts/retries.ts';
import type { Control } from './controls.ts';
import { withOverrides } from './stores.ts';

/** Passes trimmed cells off as whole ones. */
function withoutTrimMarks(link) {
  const unmarked = (stored) =>
    stored.cell ? { ...stored, cell: { ...stored.cell, isTrimmed: undefined } } : stored;
  return withOverrides(link, {
    readMany: async (...call) => (await link.readMany(...call)).map(unmarked),
    readDigests: async (...call) => (await link.readDigests(...call)).map(unmarked),
  });
}

/** Takes one replica's response to a shared call for that of every other. */
function withFirstResponse() {
  const responses = new Map();
  const link = (inner) => {
    const scanMany = (requests, options) => {
      const name = JSON.stringify([options.deadlineMs, requests.map(({ from, to }) => [from, to])]);
      if (!responses.has(name)) responses.set(name, inner.scanMany(requests, options));
      return responses.get(name);
    };
    const pageDigests = async (...call) => (await scanMany(...call)).map(({ sum }) => sum);
    return withOverrides(inner, { scanMany, pageDigests });
  };
  return { link };
}

/** Takes the digests of a batch to match the cells that another replica has sent. */
function withUncomparedDigests() {
  const responses = new WeakMap();
  const link = (inner) =>
    withOverrides(inner, {
      readMany: (refs, options) => responses.set(refs, inner.readMany(refs, options)).get(refs),
      readDigests: (refs, options) =>
        (options.omitsAll && responses.get(refs)) || inner.readDigests(refs, options),
    });
  return { link };
}

export const sharedReadControls: readonly Control[] = [
  {
    name: 'the digests of a batch are not compared',
    scenario: 'quorum-batches',
    violation: /with getMany .* (misses|goes back behind)/,
    defects: withUncomparedDigests,
  },
  {
    name: 'a trimmed cell is written back',
    scenario: 'retried-late',
    script: repairBeforeRetry,
    violation: /is back/,
    defects: () => ({ link: withoutTrimMarks }),
  },
  {
    name: 'a shared page hides a differing replica',
    scenario: 'indexes',
    script: sharedPagesThatDiffer,
    violation: /^filter of /,
    defects: withFirstResponse,
  },
];
