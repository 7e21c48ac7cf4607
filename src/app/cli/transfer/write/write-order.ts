/** Checks the writes of an import, a seed or a revert against each other and against the stored keys. Writes nothing. */
import { transactionLimits } from '../../../../data/service/transactions/transaction-api.ts';
import { indexLimits } from '../../../../replication/indexing/definition.ts';
import { formatCount } from '../../output/progress.ts';
import type { Destination } from '../import/destination.ts';
import { idOf, type Change, type CheckContext, type Need, type Needs } from './change.ts';
import { componentsOf } from './components.ts';
import { parentNeeds } from './parents.ts';
import { claimsOf, uniqueNeeds } from './unique-values.ts';

export interface WriteOrder {
  /** By the ID of the change. The changes that are not listed are written first. */
  readonly needs: ReadonlyMap<string, readonly Need[]>;
  /** The others follow step by step. The groups of one step do not depend on each other. */
  readonly steps: readonly (readonly Group[])[];
}

/** One change, or those of a cycle. Unless a cycle is one transaction, it is written in order and with `allowOrphans`. */
export interface Group {
  readonly ids: readonly string[];
  readonly isAtomic: boolean;
  /** The references that these changes leave null at first. They are written again once their parents are back. */
  readonly cleared?: ReadonlyMap<string, readonly string[]>;
  /**
   * Set if a change must be written while its parent is deleted, and so races with a cascade. `cleared` then lists it
   * too. Its second write either finds it deleted, or fails the condition of a deletion that is in progress.
   */
  readonly isRace?: boolean;
}

/** The share of a transaction's limits that a change takes. */
interface Size {
  readonly bytes: number;
  readonly claims: number;
  readonly fitsTransaction: boolean;
}

/** Reads `changes` several times. Memory holds only the IDs of the changes that depend on another key. */
export async function orderWrites(
  changes: Iterable<Change>,
  context: CheckContext,
  otherNeeds: readonly Needs[] = [],
): Promise<WriteOrder> {
  const sources = [...otherNeeds];
  for (const keyspace of new Set(Iterator.from(changes).map((change) => change.keyspace))) {
    const destination = await context.destinationOf(keyspace);
    sources.push(
      ...destination.links.map((link) => parentNeeds(changes, destination, link, context)),
      ...destination.uniqueIndexes.map((index) =>
        uniqueNeeds(changes, destination, index, context),
      ),
    );
  }
  const needs = new Map<string, Need[]>();
  const awaited = new Set<string>();
  for (const source of sources)
    for await (const [id, need] of source) {
      if (!needs.get(id)?.push(need)) needs.set(id, [need]);
      awaited.add(idOf(need.on));
    }
  const sizes = new Map<string, Size>();
  for (const change of needs.size > 0 ? changes : [])
    if (awaited.has(idOf(change)))
      sizes.set(idOf(change), sizeOf(change, await context.destinationOf(change.keyspace)));
  for (const [id, all] of needs) {
    const remaining = all
      .map((need) => (sizes.has(idOf(need.on)) ? need : { ...need, isUnmet: true }))
      .filter(({ isUnmet, isUnordered }) => isUnmet === true || !isUnordered);
    if (remaining.length > 0) needs.set(id, remaining);
    else needs.delete(id);
  }
  return { needs, steps: toSteps(needs, sizes, context) };
}

function sizeOf(change: Change, { allowsTransactions, uniqueIndexes }: Destination): Size {
  const claims = uniqueIndexes.flatMap((index) => claimsOf(change, index));
  return {
    bytes: Buffer.byteLength(change.versions[0]?.json ?? ''),
    claims: claims.filter(({ action }) => action === 'takes').length,
    fitsTransaction: change.versions.length < 2 && allowsTransactions,
  };
}

function toSteps(
  needs: Map<string, Need[]>,
  sizes: ReadonlyMap<string, Size>,
  context: CheckContext,
): WriteOrder['steps'] {
  const edgesOf = (id: string): readonly string[] =>
    needs
      .get(id)
      ?.flatMap(({ on, isUnmet }) => (!isUnmet && needs.has(idOf(on)) ? idOf(on) : [])) ?? [];
  const steps: Group[][] = [];
  const stepOf = new Map<string, number>();
  for (const ids of componentsOf(needs.keys(), edgesOf)) {
    const step = ids
      .flatMap(edgesOf)
      .reduce((max, id) => Math.max(max, (stepOf.get(id) ?? -1) + 1), 0);
    for (const id of ids) stepOf.set(id, step);
    (steps[step] ??= []).push(
      ids.length > 1 ? planCycle(ids, needs, sizes, context) : { ids, isAtomic: false },
    );
  }
  return steps;
}

/** If the cycle cannot be written, one of its changes gets an unmet need. */
function planCycle(
  ids: readonly string[],
  needs: Map<string, Need[]>,
  sizes: ReadonlyMap<string, Size>,
  { command }: CheckContext,
): Group {
  const needsOf = (id: string): readonly Need[] => needs.get(id) ?? [];
  const hasOrphan = ids
    .flatMap(needsOf)
    .some((need) => need.isUnmet && need.isOptional && need.isDeferrable);
  const obstacle = hasOrphan
    ? 'it cannot allow orphans'
    : findObstacle(ids.flatMap((id) => sizes.get(id) ?? []));
  if (obstacle === undefined) return { ids, isAtomic: true };
  const members = new Set(ids);
  const innerNeedsOf = (id: string) => needsOf(id).filter(({ on }) => members.has(idOf(on)));
  const safe = untangle(ids, innerNeedsOf, isSafeToWaive);
  // A revert keeps the children of a parent that it brings back, whereas an import finishes its cascade first.
  const isRace = safe.need !== undefined && command === 'revert';
  const { order, stuck, need } = isRace
    ? untangle(ids, innerNeedsOf, (one) => one.isAtRisk === true || isSafeToWaive(one))
    : safe;
  if (need) {
    const problem = `${formatCount(ids.length)} keys wait for each other in a cycle through "${need.subject}", and one transaction cannot write them: ${obstacle}. ${cycleRemedies[command]}.`;
    needs.set(stuck, [{ ...need, problem, isUnmet: true, isOptional: false }]);
  }
  const cleared = ids
    .filter((id) => innerNeedsOf(id).some((one) => one.clearable ?? (isRace && one.isAtRisk)))
    .map((id) => [id, innerNeedsOf(id).flatMap(({ clearable }) => clearable ?? [])] as const);
  return { ids: order, isAtomic: false, isRace, ...(cleared[0] && { cleared: new Map(cleared) }) };
}

function isSafeToWaive({ isOptional, isDeferrable, isAtRisk, clearable }: Need): boolean {
  return isAtRisk ? clearable !== undefined : isOptional === true || isDeferrable === true;
}

/** Orders the changes by the needs that it cannot waive. If those still form a cycle, it also returns one of them. */
function untangle(
  ids: readonly string[],
  needsOf: (id: string) => readonly Need[],
  canWaive: (need: Need) => boolean,
): { order: readonly string[]; stuck: string; need: Need | undefined } {
  const strictNeedsOf = (id: string) => needsOf(id).filter((need) => !canWaive(need));
  const parts = [...componentsOf(ids, (id) => strictNeedsOf(id).map(({ on }) => idOf(on)))];
  const [stuck = ''] = parts.find(({ length }) => length > 1) ?? [];
  return { order: parts.flat(), stuck, need: strictNeedsOf(stuck)[0] };
}

const cycleRemedies = {
  import: 'Import them with empty or temporary values there first, and then import this file',
  seed: 'Leave out some of the references',
  revert: 'Give one of them a temporary unique value',
} as const;

function findObstacle(sizes: readonly Size[]): string | undefined {
  const total = (name: 'bytes' | 'claims'): number =>
    sizes.reduce((sum, size) => sum + size[name], 0);
  const { keys, bytes } = transactionLimits;
  if (sizes.length > keys) return `its limit is ${keys} keys`;
  if (total('bytes') > bytes) return `its limit is ${formatCount(bytes)} bytes`;
  if (total('claims') > indexLimits.claims)
    return `its limit is ${indexLimits.claims} unique values`;
  return sizes.every(({ fitsTransaction }) => fitsTransaction)
    ? undefined
    : 'it needs minimumWriteLevel: LINEARIZABLE, and one version of each key';
}
