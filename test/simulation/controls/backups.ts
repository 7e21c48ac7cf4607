import type { Barrier, CellSource } from '../../../src/replication/replica/barrier.ts';
import type { Replica } from '../../../src/replication/replica/replica.ts';
import { commitAfterCut } from '../scripts/backups.ts';
import { recordKeyspace } from '../workloads/transactions/faults.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';
import { withOverrides } from './stores.ts';

function withBarriers(change: (barrier: Barrier, live: Replica) => Barrier): () => Defects {
  return () => ({
    link: (link) =>
      withOverrides<Replica>(link, {
        openBarrier: async (options) => change(await link.openBarrier(options), link),
      }),
  });
}

/** Each replica lets writes continue as soon as it has its own snapshot. */
const releasedEarly = withBarriers((barrier) => {
  let snapshot: CellSource;
  return {
    ...barrier,
    async hold(options) {
      const position = await barrier.hold(options);
      snapshot = await barrier.release(options);
      return position;
    },
    release: async () => snapshot,
  };
});

const liveRecords = withBarriers((barrier, live) => ({
  ...barrier,
  async release(options) {
    const snapshot = await barrier.release(options);
    return {
      ...snapshot,
      readMany: (refs, times) =>
        (refs[0]?.storageName === recordKeyspace ? live : snapshot).readMany(refs, times),
    };
  },
}));

export const backupControls: readonly Control[] = [
  {
    name: 'a backup takes its snapshots without a common barrier',
    scenario: 'bank-backups',
    violation: /^wrong total: backup/,
    defects: releasedEarly,
  },
  {
    name: 'a backup resolves intents with the live transaction records',
    scenario: 'bank-backups',
    violation: /^wrong total: backup/,
    defects: liveRecords,
  },
  {
    name: 'a backup of unique names resolves intents with the live transaction records',
    scenario: 'unique-names-backups',
    script: commitAfterCut,
    violation: /^(wrong state|(lasting )?duplicate name):.* backup/,
    defects: liveRecords,
  },
];
