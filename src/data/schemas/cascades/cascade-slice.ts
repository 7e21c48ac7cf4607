/** One bounded step of a cascade. Every write is conditional, so a step is safe to repeat, also concurrently. */
import { StoreError } from '../../../base/errors.ts';
import { heapShareBytes } from '../../../base/runtime/heap.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { Entry, Page } from '../../service/store.ts';
import { isFull, type Backlog, type Progress, type Task } from './backlog.ts';
import type { Link } from '../../metadata/keyspaces/link.ts';
import { isPrepared } from '../../metadata/keyspaces/prepared-cascades.ts';
import {
  cascadeTimeoutMs,
  confirmDeleted,
  findDeleted,
  readChildren,
  readOptions,
  uncached,
  type CascadeDeps,
} from './reads.ts';
import { cascadeSuffix, followsParent, lostMove, movedRecord, parentsOf } from './verdicts.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

/** `changed`: the record is no longer as it was read. `refused`: its model does not accept the write. */
type WriteOutcome = 'written' | 'changed' | 'refused';

const maxTasks = 50;
/** The number of children that one slice reads, for all its parents together. */
const maxChildren = 250;
const maxConcurrentWrites = 32;
const writeOptions = { level: 'LINEARIZABLE', timeoutMs: cascadeTimeoutMs } as const;

/** Returns the limits of a slice. No request pays for its memory, so they are lower if large children could fill the heap. */
export function sliceSizeOf(
  { maxValueBytes }: Pick<Link['child'], 'maxValueBytes'>,
  shareBytes = heapShareBytes(),
) {
  const children = Math.min(maxChildren, Math.ceil(shareBytes / 4 / maxValueBytes));
  const writes = Math.ceil((maxConcurrentWrites * children) / maxChildren);
  return { children, writes, tasks: Math.min(maxTasks, children) };
}

/** Throws the errors of the store. The backlog then stays as it was. */
export async function runCascadeSlice(
  deps: CascadeDeps,
  link: Link,
  backlog: Backlog,
): Promise<Progress> {
  const tasks = Object.groupBy(
    backlog.tasks.slice(0, sliceSizeOf(link.child).tasks),
    ({ kind }) => kind,
  );
  const restored = tasks.MOVED ? await restoreMoved(deps, link, tasks.MOVED) : [];
  const { attempts, processed } = await followParents(deps, link, tasks.DELETED ?? []);
  const scanned =
    backlog.scan && !isFull(backlog) ? await scanPage(deps, link, backlog.scan) : undefined;
  return { attempts: [...restored, ...attempts], scanned, processed };
}

/**
 * Reads the children before it confirms the deletion. Each child that it changes therefore referred to the parent at a
 * moment when that was deleted, and has not been written since.
 */
export async function followParents(
  deps: CascadeDeps,
  link: Link,
  tasks: readonly Task[],
): Promise<Progress> {
  // The first read also brings the deletion to the replicas, which then accept no edit that the second could miss.
  const suspected = await findDeleted(
    deps,
    link,
    tasks.map(({ key }) => key),
  );
  const parents = tasks.filter(({ key }) => suspected.includes(key));
  const size = sliceSizeOf(link.child);
  const first = Math.ceil(size.children / parents.length);
  const pages = parents.length > 0 ? await readChildren(deps, link, { parents, first }) : [];
  const pageOf = new Map(parents.map(({ key }, at) => [key, pages[at]]));
  const deleted = await confirmDeleted(
    deps,
    link,
    suspected.filter((key) => pageOf.get(key)?.edges.length),
  );
  const children = deleted.flatMap((parent) =>
    (pageOf.get(parent)?.edges ?? []).flatMap(({ entry }) =>
      followsParent(link, entry, parent) ? { entry, parent } : [],
    ),
  );
  const unfinished = new Set<string>();
  let processed = 0;
  await forEachLimited(children, size.writes, async ({ entry, parent }) => {
    const outcome = await attempt(
      deps,
      link,
      link.action,
      writeChild(deps, link, entry, { parent }),
    );
    if (outcome === 'written') processed += 1;
    if (outcome === 'changed') unfinished.add(parent);
  });
  const attempts = tasks.map((task) => {
    const page = pageOf.get(task.key);
    const after = page && cursorAfter(page);
    const continued = after === undefined ? undefined : { ...task, after };
    return { task, next: unfinished.has(task.key) ? task : continued };
  });
  return { attempts, processed };
}

/**
 * Takes a child from its deleted `parent`, or gives it the one that it was `movedTo`. It writes as a typed mutation with
 * a context does, so claims, indexes, events and `@updatedAt` follow.
 */
async function writeChild(
  { store, coordinator }: CascadeDeps,
  link: Link,
  entry: Entry,
  { parent, movedTo }: { readonly parent?: string; readonly movedTo?: string },
): Promise<boolean> {
  const { tenant, child, field, action } = link;
  const shape = child.model;
  if (!shape) throw new Error('a link has a child without a model');
  const context = withPauses(coordinator.clock, () => store.contextOf(entry, { tenant }));
  const target = {
    keyspace: child.name,
    key: entry.key,
    context: context instanceof Promise ? await context : context,
  };
  const mayMeetMove = parent !== undefined && !isPrepared(child, field);
  const suffix = mayMeetMove && { writeIdSuffix: cascadeSuffix(field, parent) };
  if (action === 'SET_NULL') {
    const changes = [
      { kind: 'set', path: `/${field}`, value: JSON.stringify(movedTo ?? null) },
    ] as const;
    const record = { action: 'update', shape, ...suffix } as const;
    await store.update({ tenant }, { ...target, record, changes, keepExpiry: true }, writeOptions);
  } else {
    const record = { action: 'delete', shape, ...suffix } as const;
    await store.delete({ tenant }, { ...target, record }, writeOptions);
  }
  return true;
}

/** Writes back the moves that a cascade has overridden. One that a majority lacks gets a new task when it spreads. */
async function restoreMoved(
  deps: CascadeDeps,
  link: Link,
  tasks: readonly Task[],
): Promise<Progress['attempts']> {
  const batch = { keyspace: link.child.name, keys: tasks.map(({ key }) => key) };
  const options = readOptions(link.child, 'QUORUM');
  const { entries } = await deps.store.getMany({ tenant: link.tenant }, batch, options, uncached);
  const unfinished = new Set<string>();
  await forEachLimited(entries, sliceSizeOf(link.child).writes, async (entry) => {
    const movedTo = lostMove(link, entry);
    const outcome =
      movedTo === undefined
        ? await restoreRecord(deps, link, entry)
        : await attempt(deps, link, 'RESTORE', writeChild(deps, link, entry, { movedTo }));
    if (outcome === 'changed') unfinished.add(entry.key);
  });
  return tasks.map((task) => ({ task, next: unfinished.has(task.key) ? task : undefined }));
}

/** Returns undefined if `movedRecord` finds nothing to write back. */
async function restoreRecord(
  deps: CascadeDeps,
  link: Link,
  entry: Entry,
): Promise<WriteOutcome | undefined> {
  const { store, coordinator } = deps;
  const [caller, keyspace] = [{ tenant: link.tenant }, link.child.name];
  const moved = withPauses(coordinator.clock, () => movedRecord(entry));
  const { value, expiresAtMs } = (moved instanceof Promise ? await moved : moved) ?? {};
  const ttlSeconds = expiresAtMs && Math.ceil((expiresAtMs - coordinator.clock.nowMs()) / 1_000);
  if (!value || (ttlSeconds ?? 1) <= 0) return undefined;
  const context = withPauses(coordinator.clock, () => store.contextOf(entry, caller));
  const expect = { context: context instanceof Promise ? await context : context };
  const request = { keyspace, key: entry.key, expect, value, ttlSeconds, keepChildren: true };
  const writing = store.compareAndSet(caller, request, writeOptions).then(({ applied }) => applied);
  return attempt(deps, link, 'RESTORE', writing);
}

async function attempt(
  { coordinator: { metrics, log } }: CascadeDeps,
  { tenant, id }: Link,
  action: Link['action'] | 'RESTORE',
  writing: Promise<boolean>,
): Promise<WriteOutcome> {
  const outcome = await writing.then(
    (applied): WriteOutcome => (applied ? 'written' : 'changed'),
    (error: unknown): WriteOutcome => {
      if (!(error instanceof StoreError)) throw error;
      if (['CONFLICT', 'NOT_FOUND', 'CONTENDED'].includes(error.code)) return 'changed';
      if (!['BAD_USER_INPUT', 'UNIQUE_VIOLATION'].includes(error.code)) throw error;
      log.warn({ tenant, cascade: id, reason: error.message }, 'a cascade skipped a record');
      return 'refused';
    },
  );
  metrics.cascadeWrites.inc({ action, outcome });
  return outcome;
}

async function scanPage(
  deps: CascadeDeps,
  link: Link,
  { stamp, after }: NonNullable<Backlog['scan']>,
): Promise<Progress['scanned']> {
  const { tenant, child, index } = link;
  // Null sorts before the strings.
  const query = { keyspace: child.name, index, from: '""', first: maxChildren, after };
  const page = await deps.store.find({ tenant }, query, readOptions(child, 'QUORUM'), uncached);
  const ids = page.edges.flatMap(({ entry }) => parentsOf(link, entry).flatMap((id) => id ?? []));
  return { stamp, after: cursorAfter(page), deleted: await findDeleted(deps, link, ids) };
}

/** Returns undefined after the last page. */
function cursorAfter({ hasNextPage, endCursor, edges }: Page): string | undefined {
  return hasNextPage ? (endCursor ?? edges.at(-1)?.cursor) : undefined;
}
