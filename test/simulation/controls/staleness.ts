import type { Control } from './controls.ts';

export const stalenessControls: readonly Control[] = [
  {
    name: 'a cache entry is dated by the end of its read',
    scenario: 'staleness',
    violation: /^STALE: /,
    defects: () => ({ parts: { readCache: { datesByEnd: true } } }),
  },
];
