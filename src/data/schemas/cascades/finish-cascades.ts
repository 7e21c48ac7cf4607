/** Applies a parent's deletion to its remaining children, so that a new record with its ID inherits none. */
import { StoreError } from '../../../base/errors.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import { linksOf, type Link } from '../../metadata/keyspaces/link.ts';
import { recordName } from '../../service/records/record-errors.ts';
import type { Entry } from '../../service/store.ts';
import type { Task } from './backlog.ts';
import { followParents, sliceSizeOf } from './cascade-slice.ts';
import type { CascadeDeps } from './reads.ts';

interface Waiting {
  readonly parent: Entry;
  readonly deadlineMs: number;
  /** The next task of each link, by its ID. Null means that the link is finished. */
  readonly tasks: Map<string, Task | null>;
  /** False if a step has failed. */
  readonly isFinished: PromiseWithResolvers<boolean>;
}

const maxConcurrentSlices = 4;

/**
 * Finishes the cascades of one request. It works in rounds, in which the waiting parents share their reads and each
 * gets one slice, so that a large parent does not hold up the others.
 */
export class CascadeFinisher {
  readonly #deps: CascadeDeps;
  readonly #waiting: Waiting[] = [];
  #isRunning = false;

  constructor(deps: CascadeDeps) {
    this.#deps = deps;
  }

  /** Throws CONTENDED unless it succeeds by the deadline. The background job then continues the work. */
  async finish(parent: Entry, deadlineMs: number): Promise<void> {
    const isFinished = Promise.withResolvers<boolean>();
    this.#waiting.push({ parent, deadlineMs, tasks: new Map(), isFinished });
    if (!this.#isRunning) void this.#run();
    if (await withDeadline(this.#deps.coordinator.clock, isFinished.promise, deadlineMs)) return;
    const ref = { keyspace: parent.keyspace.name, key: parent.key };
    const message = `${recordName(ref)} was deleted, and this request could not finish its onDelete. Retry later, allow a longer "timeoutMs", or use another ID.`;
    throw new StoreError('CONTENDED', message, ref);
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    await new Promise<void>((resolve) => this.#deps.coordinator.clock.endOfTick(resolve));
    while (this.#waiting.length > 0) {
      const all = this.#inTime(this.#waiting.splice(0));
      await this.#round(all).catch((error: unknown) => fail(all, error));
    }
    this.#isRunning = false;
  }

  #inTime(all: readonly Waiting[]): readonly Waiting[] {
    const nowMs = this.#deps.coordinator.clock.monotonicMs();
    return all.filter(({ deadlineMs }) => nowMs < deadlineMs);
  }

  async #round(all: readonly Waiting[]): Promise<void> {
    const [first] = all;
    if (!first) return;
    const links = linksOf(await this.#deps.directory.list(first.parent.keyspace.tenant));
    for (const [name, parents] of Map.groupBy(all, ({ parent }) => parent.keyspace.storageName)) {
      const own = links.filter(({ parent }) => parent.storageName === name);
      const size = Math.min(...own.map(({ child }) => sliceSizeOf(child).tasks));
      await forEachLimited(slicesOf(parents, size), maxConcurrentSlices, (slice) =>
        this.#advance(this.#inTime(slice), own),
      );
    }
  }

  /** Never rejects. If a shared step fails, each parent tries alone. */
  async #advance(slice: readonly Waiting[], links: readonly Link[]): Promise<void> {
    try {
      for (const link of links) await step(this.#deps, link, slice);
    } catch (error) {
      if (slice.length === 1) fail(slice, error);
      else await Promise.all(this.#inTime(slice).map((one) => this.#advance([one], links)));
      return;
    }
    for (const one of slice)
      if (links.every(({ id }) => one.tasks.get(id) === null)) one.isFinished.resolve(true);
      else this.#waiting.push(one);
  }
}

async function step(deps: CascadeDeps, link: Link, slice: readonly Waiting[]): Promise<void> {
  const open = slice.filter(({ tasks }) => tasks.get(link.id) !== null);
  if (open.length === 0) return;
  const { attempts } = await followParents(
    deps,
    link,
    open.map(
      ({ parent: { key }, tasks }) => tasks.get(link.id) ?? { kind: 'DELETED', key, stamp: '' },
    ),
  );
  for (const [at, { tasks }] of open.entries()) tasks.set(link.id, attempts[at]?.next ?? null);
}

/** A batch can name a key twice, but a slice has one position for each key. */
function slicesOf(all: readonly Waiting[], size: number): readonly (readonly Waiting[])[] {
  const slices: Waiting[][] = [];
  for (const one of all) {
    const last = slices.at(-1);
    const isOther = ({ parent }: Waiting): boolean => parent.key !== one.parent.key;
    if (last && last.length < size && last.every(isOther)) last.push(one);
    else slices.push([one]);
  }
  return slices;
}

function fail(all: readonly Waiting[], error: unknown): void {
  for (const { isFinished } of all)
    // The store's error is about a child. Its outcome and its key must not reach the caller.
    if (error instanceof StoreError) isFinished.resolve(false);
    else isFinished.reject(error);
}
