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

export const sharedReadControls: readonly Control[] = [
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
