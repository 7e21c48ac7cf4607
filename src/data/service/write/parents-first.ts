/** Orders the items of a `putMany` to a model that is its own parent. See docs/internals/cascades.md. */
import { unreplacedVersions } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { read } from '../../../replication/coordinator/read/read.ts';
import { StoreError } from '../../../base/errors.ts';
import { mapInSlices } from '../../../base/runtime/time-slices.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { toEntryInTurn } from '../entry.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { failedItem, type RequestScope } from '../request/request-scope.ts';
import { isValidKey } from '../../metadata/keyspaces/key-checks.ts';
import type { BatchItemResult, PutManyArguments } from '../store.ts';
import { globalMajority } from './write-quorums.ts';
import { referencedIds } from '../../models/references.ts';

type Item = PutManyArguments['items'][number];

type WriteAll = (items: readonly Item[]) => Promise<readonly BatchItemResult[]>;

interface Waiting {
  readonly item: Item;
  readonly position: number;
  readonly parents: readonly string[];
}

interface Step {
  readonly ready: readonly Waiting[];
  readonly refused?: { readonly entries: readonly Waiting[]; readonly error: StoreError };
}

interface BatchDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
}

/**
 * Passes the items to `writeOnce`, normally all at once. If one of them creates a deleted record again, each item waits
 * for those of its parents and fails with them, because it would otherwise follow the deletion.
 */
export async function writeParentsFirst(
  deps: BatchDeps,
  scope: RequestScope,
  items: readonly Item[],
  writeOnce: WriteAll,
): Promise<readonly BatchItemResult[]> {
  const { keyspace } = scope;
  const writeAll = withRefusedChildren(keyspace, writeOnce);
  const fields = (keyspace.model?.cascades ?? []).flatMap(({ parent, field }) =>
    parent === keyspace.name ? field : [],
  );
  if (fields.length === 0) return writeAll(items);
  const entries = await mapInSlices(
    deps.coordinator.clock,
    [...items.entries()],
    ([position, item]) => ({
      item,
      position,
      parents: parentsIn(keyspace, fields, item),
    }),
  );
  const results: BatchItemResult[] = [];
  const failed = new Set<string>();
  for (let left = entries; left.length > 0; left = left.filter((one) => !results[one.position])) {
    const { ready, refused } = await nextStep(deps, scope, {
      left,
      failed,
      isFirst: left === entries,
    });
    const written = await writeAll(ready.map(({ item }) => item));
    const errors = refused?.entries.map(({ item }) => failedItem(item.key, refused.error)) ?? [];
    const outcomes = [...written, ...errors];
    for (const [at, { item, position }] of [...ready, ...(refused?.entries ?? [])].entries()) {
      const outcome = outcomes[at];
      if (!outcome) throw new Error('an item has no result');
      results[position] = outcome;
      if ('error' in outcome && item.value !== null) failed.add(item.key);
    }
  }
  return results;
}

/** Repeats an item that `mustExist` has refused, once the items that it refers to are written. */
function withRefusedChildren(keyspace: Keyspace, writeAll: WriteAll): WriteAll {
  const fields = (keyspace.model?.references ?? []).flatMap(({ parent, field }) =>
    parent === keyspace.name ? field : [],
  );
  if (fields.length === 0) return writeAll;
  return async (items) => {
    const results = [...(await writeAll(items))];
    const keys = new Set(items.map(({ key }) => key));
    let waiting = items.flatMap((item, position): Waiting | [] => {
      if (!isRefused(results[position])) return [];
      const parents = parentsIn(keyspace, fields, item).filter((id) => keys.has(id));
      return parents.length > 0 ? { item, position, parents } : [];
    });
    while (waiting.length > 0) {
      const unsettled = new Set(waiting.map(({ item }) => item.key));
      const { ready, blocked = [] } = Object.groupBy(waiting, ({ parents }) =>
        parents.some((id) => unsettled.has(id)) ? 'blocked' : 'ready',
      );
      // In a cycle, the items whose parents existed before can still succeed.
      const next = ready ?? blocked;
      const outcomes = await writeAll(next.map(({ item }) => item));
      for (const [at, { position }] of next.entries())
        if (outcomes[at]) results[position] = outcomes[at];
      waiting = ready ? blocked : blocked.filter((_, at) => isRefused(outcomes[at]));
      if (!ready && waiting.length === blocked.length) break;
    }
    return results;
  };
}

function isRefused(result: BatchItemResult | undefined): boolean {
  return result !== undefined && 'error' in result && result.error.fields !== undefined;
}

/** Returns the items to write now, and those to refuse. Together they are at least one. */
async function nextStep(
  deps: BatchDeps,
  scope: RequestScope,
  {
    left,
    failed,
    isFirst,
  }: { left: readonly Waiting[]; failed: ReadonlySet<string>; isFirst: boolean },
): Promise<Step> {
  const orphans = left.filter(({ parents }) => parents.some((id) => failed.has(id)));
  if (orphans.length > 0)
    return { ready: [], refused: { entries: orphans, error: parentFailed() } };
  const keys = new Set(left.flatMap(({ item }) => (item.value === null ? [] : item.key)));
  const { ready = [], blocked } = Object.groupBy(left, ({ parents }) =>
    parents.some((id) => keys.has(id)) ? 'blocked' : 'ready',
  );
  if (!blocked || (!isFirst && ready.length > 0)) return { ready };
  const found = await hasDeleted(deps, scope, keys);
  if (found instanceof StoreError) return { ready, refused: { entries: blocked, error: found } };
  if (!found) return { ready: left };
  return ready.length > 0
    ? { ready }
    : { ready, refused: { entries: left, error: cycleRefused() } };
}

function parentsIn({ model }: Keyspace, fields: readonly string[], item: Item): readonly string[] {
  const { value } = item;
  if (!model || typeof value !== 'string') return [];
  try {
    return fields
      .flatMap((field) => referencedIds(model, field, value))
      .filter((id) => id !== item.key);
  } catch (error) {
    // The item's own write reports this.
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}

/** Returns whether a majority holds one of the keys as deleted, or the error that keeps it from telling. */
async function hasDeleted(
  { coordinator, cluster }: BatchDeps,
  { keyspace, resolved }: RequestScope,
  keys: ReadonlySet<string>,
): Promise<boolean | StoreError> {
  const reads = [...keys].filter(isValidKey).map(async (key) => {
    const placed = cluster.placeKey(keyspace, key);
    const { cell } = await read(coordinator, placed, globalMajority(placed, resolved.plan));
    const { clock } = coordinator;
    const merging = toEntryInTurn(clock, { keyspace, key }, { cell, nowMs: clock.nowMs() });
    const { live } = merging instanceof Promise ? await merging : merging;
    return live.length === 0 && unreplacedVersions(cell).some(({ value }) => value === null);
  });
  try {
    return (await Promise.all(reads)).includes(true);
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
}

function parentFailed(): StoreError {
  return new StoreError(
    'CONFLICT',
    "The item of this record's parent failed, so onDelete could apply an earlier deletion to the record. Send both items again.",
  );
}

function cycleRefused(): StoreError {
  return new StoreError(
    'CONFLICT',
    'Items refer to each other in a cycle, and onDelete could apply an earlier deletion to them. Create the deleted records without those references first.',
  );
}
