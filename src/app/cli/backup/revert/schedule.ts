import { forEachLimited } from '../../../../base/runtime/limiter.ts';
import type { Random } from '../../../../base/runtime/random.ts';
import { FileError } from '../../transfer/decode.ts';
import { isStored, storedVersions, type Version } from '../../transfer/import/versions.ts';
import {
  idOf,
  type CheckContext,
  type KeyRef,
  type Need,
  type Needs,
} from '../../transfer/write/change.ts';
import { withoutReferences } from '../../transfer/write/parents.ts';
import type { Write } from '../../transfer/write/send-writes.ts';
import { inBatches, SpooledMap } from '../../transfer/write/spooled-list.ts';
import {
  orderWrites,
  type Group as OrderedGroup,
  type WriteOrder,
} from '../../transfer/write/write-order.ts';
import { writeAll } from '../../transfer/write/writer.ts';
import { isNoop, toRow } from './decide.ts';
import type { Plan, PlannedChange } from './plan.ts';
import type { Result, RevertReport } from './report.ts';
import type { Targets } from './targets.ts';

export interface ScheduleOptions extends CheckContext {
  readonly targets: Targets;
  readonly report: RevertReport;
  readonly random: Random;
  readonly isDryRun: boolean;
  /** False if the credential cannot access all keyspaces, so that a model may have children that it cannot see. */
  readonly seesAllModels: boolean;
  readonly isStopped: () => boolean;
}

/** One change, or those of a cycle. */
interface Group extends Partial<Omit<OrderedGroup, 'ids'>> {
  readonly changes: readonly PlannedChange[];
}

/** The result of a change that was not written. */
interface Setback {
  readonly result: Result;
  readonly reason?: string;
}

const batchSize = 500;
const maxConcurrentWrites = 32;

/** Applies a plan in the order that its changes need. A change is skipped if one that it needs was not written. */
export class Schedule {
  readonly #plan: Plan;
  readonly #options: ScheduleOptions;
  #needs: WriteOrder['needs'] = new Map();
  /** The IDs of the unwritten keys that a change needs. */
  #awaited = new Set<string>();
  #error: Error | undefined;

  constructor(plan: Plan, options: ScheduleOptions) {
    this.#plan = plan;
    this.#options = options;
  }

  /** Reports every change exactly once, and returns the error that stopped the revert, if there was one. */
  async run(): Promise<Error | undefined> {
    const { changes } = this.#plan;
    const { needs, steps } = await orderWrites(changes, this.#options, [this.#childNeeds()]);
    this.#needs = needs;
    this.#awaited = new Set(needs.values().flatMap((all) => all.map(({ on }) => idOf(on))));
    const waiting = new SpooledMap<PlannedChange>(this.#options.spool);
    for (const change of changes) if (needs.has(idOf(change))) waiting.set(idOf(change), change);
    await this.#writeStep(
      Iterator.from(changes).flatMap((change) =>
        needs.has(idOf(change)) ? [] : [{ changes: [change] }],
      ),
    );
    for (const step of steps)
      await this.#writeStep(
        step.values().map(({ ids, ...group }) => ({ ...group, changes: waiting.getAll(ids) })),
      );
    return this.#error;
  }

  /** A deletion waits until the record has no children. */
  async *#childNeeds(): Needs {
    const { targets, isStopped } = this.#options;
    const deletions = Iterator.from(this.#plan.changes).filter(
      ({ action }) => action === 'deleted',
    );
    for (const batch of inBatches(deletions, maxConcurrentWrites)) {
      if (isStopped()) return;
      const found: [string, Need][] = [];
      await forEachLimited(batch, maxConcurrentWrites, async (change) => {
        for await (const child of targets.childrenOf(change))
          found.push([idOf(change), childNeed(child)]);
      });
      yield* found;
    }
  }

  async #writeStep(groups: Iterable<Group>): Promise<void> {
    for (const batch of inBatches(groups, batchSize)) {
      const setbacks = new Map<PlannedChange, Setback | undefined>();
      await forEachLimited(batch, maxConcurrentWrites, (group) =>
        this.#writeGroup(group, setbacks),
      );
      for (const { changes } of batch)
        for (const change of changes) this.#finish(change, setbacks.get(change));
    }
  }

  async #writeGroup(
    { changes, isAtomic, cleared, isRace }: Group,
    setbacks: Map<PlannedChange, Setback | undefined>,
  ): Promise<void> {
    const stop = (error: unknown): Setback => {
      this.#error ??= error as Error;
      return { result: 'unwritten' };
    };
    let refusal = await this.#check(changes).catch(stop);
    const allowsOrphans = this.#options.allowsOrphans || changes.length > 1;
    const draftOf = (change: PlannedChange): PlannedChange => {
      const fields = cleared?.get(idOf(change));
      const clear = (one: Version) => ({ ...one, json: withoutReferences(one.json, fields ?? []) });
      return fields ? { ...change, versions: change.versions.map(clear) } : change;
    };
    for (const part of isAtomic ? [changes] : changes.map((change) => [change])) {
      const setback = refusal ?? (await this.#write(part.map(draftOf), allowsOrphans).catch(stop));
      for (const change of part) setbacks.set(change, setback);
      // The later changes of a cycle may need this one.
      refusal ??= setback && {
        result: this.#isStopped() ? 'unwritten' : 'skipped',
        reason: brokenCycle,
      };
    }
    for (const change of changes.filter((one) => cleared?.has(idOf(one)) && !setbacks.get(one))) {
      const setback = refusal ?? (await this.#complete(change, draftOf(change)).catch(stop));
      if (setback) setbacks.set(change, incomplete(setback, isRace));
    }
    if (isRace) shareSetback(changes, setbacks);
  }

  /** Writes a change again, with the references that it has left null, unless the record has changed since. */
  async #complete(change: PlannedChange, draft: PlannedChange): Promise<Setback | undefined> {
    const { targets, isDryRun } = this.#options;
    if (isDryRun) return undefined;
    const target = await targets.get(change.keyspace);
    const state = (await targets.read(target, [change.key]))(change.key);
    const stored = storedVersions(state);
    if (!isStored(draft.versions, stored, target)) return { result: 'conflicts' };
    return this.#write([{ ...change, stored, context: state.context }], true);
  }

  #finish(change: PlannedChange, setback: Setback | undefined): void {
    const { report } = this.#options;
    if (!setback) this.#awaited.delete(idOf(change));
    const isUntouched = setback?.result === 'skipped' || setback?.result === 'unwritten';
    if (!setback || (isUntouched && isNoop(change.action))) report.add(change, change.action);
    else report.add(change, setback.result, setback.reason);
  }

  #isStopped(): boolean {
    return this.#error !== undefined || this.#options.isStopped();
  }

  async #check(group: Group['changes']): Promise<Setback | undefined> {
    if (this.#isStopped()) return { result: 'unwritten' };
    const ids = new Set(group.map(idOf));
    for (const change of group) {
      const problem = await this.#findProblem(change, ids);
      const subject = group.length > 1 ? `It is in a cycle that stops at ${idOf(change)}. ` : '';
      if (problem !== undefined) return { result: 'skipped', reason: subject + problem };
    }
    return undefined;
  }

  async #findProblem(
    change: PlannedChange,
    group: ReadonlySet<string>,
  ): Promise<string | undefined> {
    const { targets, seesAllModels } = this.#options;
    const unmet = this.#needs
      .get(idOf(change))
      ?.filter(({ isOptional }) => !isOptional || isNoop(change.action))
      .find(
        ({ on, isUnmet }) =>
          isUnmet === true || (this.#awaited.has(idOf(on)) && !group.has(idOf(on))),
      );
    if (change.action !== 'deleted') return unmet?.problem;
    if (!seesAllModels && (await targets.get(change.keyspace)).shape) return limitedCredential;
    if (this.#plan.referenced.has(idOf(change))) return 'A reverted record refers to it.';
    return unmet?.problem;
  }

  /** A client may have added a child since the check. */
  async #findNewChild(group: Group['changes']): Promise<KeyRef | undefined> {
    for (const change of group.filter(({ action }) => action === 'deleted'))
      for await (const child of this.#options.targets.childrenOf(change))
        if (!group.map(idOf).includes(idOf(child))) return child;
    return undefined;
  }

  async #write(group: Group['changes'], allowsOrphans: boolean): Promise<Setback | undefined> {
    if (this.#options.isDryRun) return undefined;
    if (this.#isStopped()) return { result: 'unwritten' };
    const child = await this.#findNewChild(group);
    if (child) return { result: 'skipped', reason: childNeed(child).problem };
    const oldest = group.map((change) => this.#toWrite(change, change.versions[0], allowsOrphans));
    const setback = await this.#send(await Promise.all(oldest));
    const [change] = group;
    if (setback || !change) return setback;
    // These puts carry the plan's context, so they replace neither each other nor a client's write.
    for (const version of change.versions.slice(1)) {
      const write = await this.#toWrite(change, version, allowsOrphans);
      const next = await this.#send([
        { ...write, destination: { ...write.destination, mode: 'put' } },
      ]);
      if (next?.result === 'unwritten') return { result: 'unknown' };
      if (next?.result === 'skipped')
        return { ...next, reason: `Only some of its versions were written. ${next.reason}` };
      if (next) return next;
    }
    return undefined;
  }

  async #send(writes: readonly Write[]): Promise<Setback | undefined> {
    const { clock } = this.#options;
    const ledger = await writeAll(writes, {
      clock,
      isAtomic: writes.length > 1,
      hasOldReads: true,
    });
    const [results, [error]] = [new Set(ledger.results.values()), ledger.errors];
    if (error instanceof FileError && !results.has('unknown'))
      return { result: 'skipped', reason: error.problem };
    this.#error ??= error;
    if (error) return { result: results.has('unknown') ? 'unknown' : 'unwritten' };
    if (!results.has('conflicts')) return undefined;
    const subject = writes.length > 1 ? 'It, or a key that must be written with it,' : 'It';
    return { result: 'conflicts', reason: `${subject} was changed during the revert.` };
  }

  async #toWrite(
    change: PlannedChange,
    version: Version | undefined,
    allowsOrphans: boolean,
  ): Promise<Write> {
    const { keyspace, key, action, versions, stored, context } = change;
    const keepsExpiry = action === 'relinked' || isNoop(action);
    return {
      destination: await this.#options.targets.get(keyspace),
      row: toRow(key, versions),
      version:
        version && !keepsExpiry
          ? version
          : { json: version?.json ?? 'null', expiresAtMs: Infinity },
      read: { context, stored, siblings: 0 },
      allowsOrphans,
      keepsExpiry,
      keepsChildren: action === 'restored',
      idempotencyKey: `revert-${this.#options.random.uuid()}`,
    };
  }
}

/** Returns the result of a change whose second write has failed. */
function incomplete({ result }: Setback, isRace = false): Setback {
  return {
    result: result === 'conflicts' ? result : 'unknown',
    reason: isRace ? lostRace : lacksReferences,
  };
}

/** A cascade that has deleted one record of a cycle will delete the others too. */
function shareSetback(
  changes: Group['changes'],
  setbacks: Map<PlannedChange, Setback | undefined>,
): void {
  const setback = changes.map((one) => setbacks.get(one)).find((one) => one?.reason === lostRace);
  for (const change of changes) setbacks.set(change, setbacks.get(change) ?? setback);
}

function childNeed(on: KeyRef): Need {
  const problem = `Deleting it would make onDelete change ${idOf(on)}, which still refers to it. Revert that record too, or delete this one yourself.`;
  return { on, problem, subject: 'onDelete' };
}

const brokenCycle = 'It is in a cycle of which another key was not written.';
const lostRace =
  'It is in a cycle of deleted records, which a cascade may have reached before all were back. Revert them again.';
const lacksReferences =
  'It was restored without its references to other deleted records. Revert it again.';

const limitedCredential =
  'The credential is limited to some keyspaces, so it cannot check what onDelete would delete with this record. Use one without a limit.';
