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

/** Gives every page of a call the digest of the first. */
function withFirstDigest(link) {
  return withOverrides(link, {
    scanMany: async (...call) =>
      (await link.scanMany(...call)).map((page, _, [{ sum }]) => ({ ...page, sum })),
    pageDigests: async (...call) =>
      (await link.pageDigests(...call)).map((_digest, _, [first]) => first),
  });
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
    violation: /^count of .* although /,
    defects: () => ({ link: withFirstDigest }),
  },
];
