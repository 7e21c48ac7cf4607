import type { TopologyRecord } from '../../../src/topology/record.ts';
import type { Control } from './controls.ts';

/** A range is read and written at its new place at once. */
function atOnce(record: TopologyRecord): TopologyRecord {
  return { ...record, change: record.change && { ...record.change, stage: 'NEW' } };
}

/** Controls of ranges that are split, merged and moved; the storms themselves have theirs without that. */
export const cuttingControls: readonly Control[] = [
  {
    name: 'requests go to the new place of a range before its data',
    scenario: 'quorum-cutting',
    within: 100,
    caughtBy: 2,
    defects: () => ({ operator: atOnce }),
  },
  {
    name: 'requests go to the new place of a range before its data',
    scenario: 'linearizable-cutting',
    within: 60,
    caughtBy: 65,
    defects: () => ({ operator: atOnce }),
  },
];
