import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import { latestUs, withOutcome, type Cell } from '../../../src/replication/causality/cell.ts';
import {
  createConfirmation,
  confirmationId,
} from '../../../src/replication/causality/record-retention.ts';
import { parseWriteName } from '../../../src/replication/causality/write-id.ts';
import type { Store } from '../../../src/data/service/store.ts';
import { resolveOrFence } from '../../../src/replication/coordinator/unknown-outcome/resolve.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { attemptReturnsLate } from '../scripts/retries.ts';
import { resolveWithoutOnlyCopy } from '../scripts/resolving.ts';
import type { Control } from './controls.ts';
import { rewritingCells } from './attempts.ts';
import { withOverrides } from './stores.ts';

/** Marks all records as confirmed, as if age alone made them safe to purge. */
function confirmedBlindly(cell: Cell): Cell {
  return cell.outcomes
    ? withOutcome(cell, confirmationId, createConfirmation(latestUs(cell.context)))
    : cell;
}

/** Resolves every write in one keyspace like an uncertain put: fences it if a majority lacks it. */
function fencingIn(name: string) {
  return ({ store, cluster, deps }: AssembledStore): Store =>
    withOverrides(store, {
      async resolveWrite(caller, args, options) {
        const write = parseWriteName(args.writeId);
        const isAffected = args.keyspace === name && (name === 'values' || !write.isAcknowledged);
        if (!isAffected) return store.resolveWrite(caller, args, options);
        const keyspace = await store.keyspace(caller, name);
        if (!keyspace) throw new StoreError('KEYSPACE_NOT_FOUND', name);
        const startMs = deps.clock.monotonicMs();
        const plan = { need: 2, writeBack: true, startMs, deadlineMs: startMs + 1_000 };
        const key = cluster.placeKey(keyspace, args.key);
        return resolveOrFence(deps, key, { plan, uncertain: { ...write, witnesses: key.targets } });
      },
    });
}

/** Controls for the guarantees that no write is overwritten unseen, repeated or wrongly fenced. */
export const lossControls: readonly Control[] = [
  {
    name: 'idempotency records expire without a confirmation',
    scenario: 'retried-late',
    script: attemptReturnsLate,
    defects: () => rewritingCells(confirmedBlindly),
  },
  {
    name: 'strictContext is ignored',
    scenario: 'strict-context',
    defects: () => ({
      store: ({ store }) =>
        withOverrides(store, {
          put: (caller, args, options) => store.put(caller, { ...args, overwrite: true }, options),
        }),
    }),
  },
  {
    name: 'an acknowledged write is fenced',
    scenario: 'resolve-safely',
    script: resolveWithoutOnlyCopy,
    defects: () => ({ store: fencingIn('values') }),
  },
  {
    name: 'a change of a document is fenced while a replica is unreachable',
    scenario: 'resolve-safely',
    defects: () => ({ store: fencingIn('documents') }),
  },
];
