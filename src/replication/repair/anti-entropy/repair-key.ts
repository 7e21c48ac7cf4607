import { emptyCell, type Cell } from '../../causality/cell.ts';
import { digestOf, encodeCell } from '../../causality/cell-codec.ts';
import { refName } from '../../replica/cell-ref.ts';
import type { CallOptions, CellRef, Replica, StoredCell } from '../../replica/replica.ts';
import { joinInto } from '../join-into.ts';
import { resolveStaleCopy, type StaleCopy } from '../identity/stale-copy.ts';
import type { AbandonedPromises } from '../abandoned-promises.ts';
import type { RepairKeyspace } from './repair-keyspace.ts';
import type { RepairTally } from './repair-summary.ts';

/** A key whose digests differ between primaries. A digest of 0n means that the key is absent. */
export interface Difference {
  readonly ref: CellRef;
  readonly digests: ReadonlyMap<Replica, bigint>;
}

export interface RepairContext {
  readonly keyspace: RepairKeyspace;
  readonly tally: RepairTally;
  readonly options: CallOptions;
  readonly staleCopy?: StaleCopy | undefined;
  readonly abandonedPromises: AbandonedPromises;
}

/**
 * Reads each distinct state of a key, joins them, and writes the result to every primary that lacks it. Tombstones and
 * expired versions are treated like any other. Errors are counted rather than thrown; the next pass retries the key.
 */
export async function repairKey(difference: Difference, context: RepairContext): Promise<void> {
  const { ref, digests } = difference;
  const { keyspace, staleCopy, tally } = context;
  const states = await readStates(difference, context).catch((error: unknown) =>
    tally.fail([...digests.keys()].map(({ id }) => id).join(', '), error, 1),
  );
  if (!states) return;
  const cellsByReplica = new Map([...states].map(([replica, { cell }]) => [replica.id, cell]));
  const { convergence } = keyspace;
  const resolution = staleCopy && resolveStaleCopy(cellsByReplica, { staleCopy, convergence });
  if (resolution) tally.removed += 1;
  if (resolution?.kind === 'purge') return purgeStaleKey(difference, { ...context, staleCopy });
  const cells = resolution?.cells ?? [...cellsByReplica.values()];
  const cell = cells.reduce((state, next) => convergence.join(state, next), emptyCell);
  const digest = digestOf(cell);
  const behind = [...digests]
    .filter(([, replicaDigest]) => replicaDigest !== digest)
    .map(([replica]) => replica);
  await Promise.all(
    behind.map((replica) =>
      repairReplica(replica, { ref, cell, guess: states.get(replica), context }),
    ),
  );
}

/** Reads the key from one replica per distinct digest. */
async function readStates(
  { ref, digests }: Difference,
  { tally, options }: RepairContext,
): Promise<ReadonlyMap<Replica, StoredCell>> {
  const states = new Map([...digests].map(([replica, digest]) => [digest, replica]));
  states.delete(0n);
  const read = await Promise.all(
    [...states.values()].map(async (replica) => {
      const stored = await replica.read(ref, options);
      tally.cellsRead += 1;
      tally.bytes += sizeOf(ref.key, stored.cell);
      return [replica, stored] as const;
    }),
  );
  return new Map(read);
}

async function repairReplica(
  replica: Replica,
  args: { ref: CellRef; cell: Cell; guess: StoredCell | undefined; context: RepairContext },
): Promise<void> {
  const { ref, cell, guess, context } = args;
  const { tally, options, keyspace, abandonedPromises } = context;
  const request = { ref, cell, convergence: keyspace.convergence, ...(guess ? { guess } : {}) };
  tally.bytes += sizeOf(ref.key, cell);
  try {
    const outcome = await joinInto(replica, request, options);
    if (outcome.status === 'joined') {
      if (outcome.wrote) tally.repaired += 1;
      return;
    }
    const { promised } = outcome;
    const name = refName(ref);
    const retry = () =>
      joinInto(replica, { ref, cell, convergence: keyspace.convergence }, options);
    const settle = async (above: number) => keyspace.settle?.(ref.key, above);
    // Retry before counting a rejection: the round may just be in flight, and any rejection makes the mover restart its
    // comparison.
    const isRepaired = await abandonedPromises.watch({ name, promised, retry, settle });
    tally[isRepaired ? 'repaired' : 'refused'] += 1;
  } catch (error) {
    tally.fail(replica.id, error, 1);
  }
}

/** Removes a key that only the stale copy holds and that the other replicas must have purged. */
async function purgeStaleKey({ ref, digests }: Difference, context: RepairContext): Promise<void> {
  const { tally, options, staleCopy } = context;
  for (const [replica, digest] of digests) {
    if (replica.id !== staleCopy?.replica) continue;
    const collected = await replica
      .collect(ref, digest, options)
      .catch((error: unknown) => tally.fail(replica.id, error, 1));
    if (collected) tally.repaired += 1;
  }
}

function sizeOf(key: string, cell: Cell): number {
  const { siblings, context, outcomes } = encodeCell(cell);
  return Buffer.byteLength(key) + Buffer.byteLength(siblings) + context.length + outcomes.length;
}
