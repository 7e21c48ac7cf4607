import type { Spool } from '../../transfer/import/spool.ts';
import { storedVersions, type Version } from '../../transfer/import/versions.ts';
import { decide, findProblem, isNoop, type Action, type Policy } from './decide.ts';
import type { RevertReport } from './report.ts';
import type { Candidate } from './saved-keys.ts';
import { inBatches, SpooledList } from './spooled-list.ts';
import { idOf, parentsOf, type KeyRef, type Target, type Targets } from './targets.ts';

/** One key to write. */
export interface Change extends KeyRef {
  /** The position in the plan. */
  readonly position: number;
  readonly action: Action;
  /** Oldest first. Empty for a deletion. */
  readonly versions: readonly Version[];
  /** The state that the plan read. The write replaces it and nothing else. */
  readonly stored: readonly Version[];
  readonly context: string;
  /** The IDs of the parents that must be restored first, because a cascade would otherwise undo the write. */
  readonly deletedParents: readonly string[];
}

const keysPerRead = 100;

/** The writes of a revert. All keys are read before the first is written. */
export class Plan {
  readonly changes: SpooledList<Change>;
  /** The IDs of the parents that the planned values refer to. */
  readonly referenced = new Set<string>();
  /** The number of writes that discard a later write. */
  readonly losses = { replaced: 0, deleted: 0 };
  /** The keyspaces in which a planned write cannot be conditional. */
  readonly unconditional = new Set<string>();
  readonly #targets: Targets;
  readonly #report: RevertReport;

  constructor(targets: Targets, report: RevertReport, spool: Spool) {
    this.#targets = targets;
    this.#report = report;
    this.changes = new SpooledList(spool);
  }

  /** Compares keys with the live keyspace. Those that need no write, or cannot be written, go to the report. */
  async add(target: Target, candidates: Iterable<Candidate>, policy: Policy): Promise<void> {
    for (const batch of inBatches(candidates, keysPerRead))
      await this.#addBatch(target, batch, policy);
  }

  async #addBatch(target: Target, batch: readonly Candidate[], policy: Policy): Promise<void> {
    const { keyspace, shape } = target;
    const entries = await this.#targets.read(
      target,
      batch.map(({ key }) => key),
    );
    const decided = batch.map((candidate, index) => {
      const { key } = candidate;
      const state = entries[index]?.current;
      if (!state) throw new Error(`The gateway returned no entry for ${idOf({ keyspace, key })}.`);
      const stored = storedVersions(state);
      const decision = decide(candidate, stored, { ...policy, target });
      const parents = decision.versions
        .flatMap(({ json }) => parentsOf(shape, json))
        .filter((parent) => idOf(parent) !== idOf({ keyspace, key }));
      return { ...decision, keyspace, key, stored, context: state.context, parents };
    });
    const deleted = await this.#targets.findDeleted(decided.flatMap(({ parents }) => parents));
    for (const { parents, action, ...change } of decided) {
      const deletedParents = parents.map(idOf).filter((id) => deleted.has(id));
      const problem =
        isNoop(action) && deletedParents.length === 0 ? undefined : findProblem(target, change);
      const isAtRisk = deletedParents.length > 0 && change.versions.length === 1 && !problem;
      if (action === 'expired' || (isNoop(action) && !isAtRisk)) this.#report.add(change, action);
      else if (problem) this.#report.add(change, 'skipped', problem);
      else {
        if (action === 'replaced' || action === 'deleted') this.losses[action] += 1;
        if (target.mode === 'last-write-wins') this.unconditional.add(keyspace);
        for (const parent of parents) this.referenced.add(idOf(parent));
        this.changes.push({ ...change, action, deletedParents, position: this.changes.length });
      }
    }
  }
}
