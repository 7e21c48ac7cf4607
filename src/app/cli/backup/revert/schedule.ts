import { forEachLimited } from '../../../../base/runtime/limiter.ts';
import { transactionLimits } from '../../../../data/service/transactions/transaction-api.ts';
import type { Duplicate } from '../../transfer/import/send-writes.ts';
import type { Writer, ChangeOutcome } from './change-writer.ts';
import { isNoop } from './decide.ts';
import type { Change, Plan } from './plan.ts';
import type { RevertReport } from './report.ts';
import { inBatches } from './spooled-list.ts';
import { idOf, type Targets } from './targets.ts';

export interface ScheduleOptions {
  readonly targets: Targets;
  readonly report: RevertReport;
  readonly writer: Writer;
  readonly isDryRun: boolean;
  readonly allowsOrphans: boolean;
  /** False if the credential cannot access all keyspaces, so that a model may have children that it cannot see. */
  readonly seesAllModels: boolean;
  readonly isStopped: () => boolean;
}

/** The reason why a change cannot be written until the key with the ID `on` has been. */
type Wait = { readonly on: string } & (
  | { readonly kind: 'child' }
  | ({ readonly kind: 'duplicate' } & Duplicate)
);

const batchSize = 500;
const maxConcurrentWrites = 32;

/**
 * Applies a plan in passes. A child waits until its parents are restored, a deletion until the record has no children,
 * and a unique value until its holder has given it up. A change that is still waiting at the end is skipped.
 */
export class Schedule {
  readonly #plan: Plan;
  readonly #options: ScheduleOptions;
  /** By position in the plan. */
  readonly #isFinished: Uint8Array;
  readonly #waits = new Map<number, Wait>();
  /** The keyspaces with `onDelete` relations, and the IDs of the keys that hold a wanted unique value. */
  readonly #awaited: Set<string>;
  /** The IDs of the written keys. To bound memory, it has only those that `#awaited` covers. */
  readonly #written = new Set<string>();
  #finished = 0;
  #ignoresParents = false;
  #error: Error | undefined;

  constructor(plan: Plan, options: ScheduleOptions) {
    this.#plan = plan;
    this.#options = options;
    this.#isFinished = new Uint8Array(plan.changes.length);
    this.#awaited = new Set(options.targets.links.flatMap(({ parent, child }) => [parent, child]));
  }

  /** Reports every change exactly once, and returns the error that stopped the revert, if there was one. */
  async run(): Promise<Error | undefined> {
    await this.#runPasses();
    if (this.#options.allowsOrphans) {
      this.#ignoresParents = true;
      await this.#runPasses();
    }
    const { report } = this.#options;
    for (const change of this.#unfinished())
      if (isNoop(change.action)) report.add(change, change.action);
      else if (this.#isStopped()) report.add(change, 'unwritten');
      else report.add(change, 'skipped', this.#explain(change));
    return this.#error;
  }

  async #runPasses(): Promise<void> {
    for (let before = -1; before < this.#finished && !this.#isStopped();) {
      before = this.#finished;
      const ready = this.#unfinished().filter((change) => this.#isReady(change));
      for (const batch of inBatches(ready, batchSize)) await this.#writeBatch(batch);
      if (before === this.#finished) await this.#exchangeValues();
    }
  }

  #isStopped(): boolean {
    return this.#error !== undefined || this.#options.isStopped();
  }

  #unfinished(): IteratorObject<Change> {
    return Iterator.from(this.#plan.changes).filter(({ position }) => !this.#isFinished[position]);
  }

  #isReady({ position, action, deletedParents }: Change): boolean {
    const wait = this.#waits.get(position);
    if (wait && !this.#written.has(wait.on)) return false;
    return (
      (this.#ignoresParents && !isNoop(action)) ||
      deletedParents.every((id) => this.#written.has(id))
    );
  }

  async #writeBatch(batch: readonly Change[]): Promise<void> {
    const results: [Change, ChangeOutcome][] = [];
    await forEachLimited(batch, maxConcurrentWrites, async (change) => {
      if (this.#isStopped()) return;
      const result = await this.#attempt(change).catch((error: unknown): ChangeOutcome => ({
        status: 'failed',
        error: error as Error,
        isUncertain: false,
      }));
      if (result?.status === 'failed') this.#error ??= result.error;
      if (result?.status === 'duplicate') this.#waitForValue(change, result);
      else if (result) results.push([change, result]);
    });
    // The waits come first, so that a holder that this batch has written is remembered.
    results.sort(([a], [b]) => a.position - b.position);
    for (const [change, result] of results) this.#finish(change, result);
  }

  /** Returns undefined if the change must wait. */
  async #attempt(change: Change): Promise<ChangeOutcome | undefined> {
    const { targets, writer, isDryRun, seesAllModels } = this.#options;
    if (change.action === 'deleted') {
      if (!seesAllModels && (await targets.get(change.keyspace)).shape)
        return { status: 'refused', problem: limitedCredential };
      if (this.#plan.referenced.has(idOf(change)))
        return {
          status: 'refused',
          problem: 'A reverted record refers to it, so onDelete would change that record.',
        };
      for await (const child of targets.childrenOf(change)) {
        const on = idOf(child);
        if (on === idOf(change) || (isDryRun && this.#written.has(on))) continue;
        this.#waits.set(change.position, { kind: 'child', on });
        return undefined;
      }
    }
    return writer.write(change);
  }

  #waitForValue({ keyspace, position }: Change, duplicate: Duplicate): void {
    const on = idOf({ keyspace, key: duplicate.existingKey ?? '' });
    this.#awaited.add(on);
    this.#waits.set(position, { ...duplicate, kind: 'duplicate', on });
  }

  #finish(change: Change, result: ChangeOutcome): void {
    const { report } = this.#options;
    const { position, keyspace, action } = change;
    this.#isFinished[position] = 1;
    this.#waits.delete(position);
    this.#finished += 1;
    if (result.status === 'refused') report.add(change, 'skipped', result.problem);
    else if (result.status === 'failed')
      report.add(change, result.isUncertain ? 'unknown' : 'unwritten');
    else if (result.status !== 'written')
      report.add(change, 'conflicts', 'It was changed during the revert.');
    else {
      report.add(change, action);
      if (this.#awaited.has(keyspace) || this.#awaited.has(idOf(change)))
        this.#written.add(idOf(change));
    }
  }

  /** Writes each group of changes that wait for each other's unique values in one transaction. */
  async #exchangeValues(): Promise<void> {
    const blocked = new Map(
      this.#unfinished()
        .filter(({ position }) => this.#waits.get(position)?.kind === 'duplicate')
        .map((change) => [idOf(change), change]),
    );
    for (const change of blocked.values())
      if (!this.#isStopped()) await this.#exchange(change, blocked);
  }

  async #exchange(first: Change, blocked: ReadonlyMap<string, Change>): Promise<void> {
    const group = new Set<Change>();
    for (let id = idOf(first); this.#addHolders(group, id, blocked);) {
      const result = await this.#options.writer.writeTogether([first, ...[...group].slice(1)]);
      if (result.status === 'failed') this.#error ??= result.error;
      if (result.status !== 'duplicate') {
        for (const change of group) this.#finish(change, result);
        return;
      }
      // Another index, or another element of a list, involves more keys.
      id = idOf({ keyspace: first.keyspace, key: result.existingKey ?? '' });
    }
  }

  /** Adds a change, the holder of its value, and so on. Returns true if that leads back into the group. */
  #addHolders(group: Set<Change>, id: string, blocked: ReadonlyMap<string, Change>): boolean {
    const { size } = group;
    let next = blocked.get(id);
    while (next && !group.has(next)) {
      const wait = this.#waits.get(next.position);
      if (!wait || group.size === transactionLimits.keys) return false;
      group.add(next);
      next = blocked.get(wait.on);
    }
    return next !== undefined && group.size > size;
  }

  #explain({ position, deletedParents }: Change): string {
    const wait = this.#waits.get(position);
    if (wait?.kind === 'child')
      return `Deleting it would make onDelete change ${wait.on}, which still refers to it. Revert that record too, or delete this one yourself.`;
    if (wait)
      return `${wait.existingKey === undefined ? 'Another key' : wait.on} now has its value in unique index "${wait.index}". Change or delete that key, and revert again.`;
    const parent = deletedParents.find((id) => !this.#written.has(id));
    return `Its parent ${parent} is deleted, so onDelete would undo the write. Revert the parent too, or pass --allow-orphans if it has only expired.`;
  }
}

const limitedCredential =
  'The credential is limited to some keyspaces, so it cannot check what onDelete would delete with this record. Use one without a limit.';
