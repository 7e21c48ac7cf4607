import type { Spool } from '../../transfer/import/spool.ts';
import { storedVersions } from '../../transfer/import/versions.ts';
import { decide, findProblem, isNoop, type Action, type Policy } from './decide.ts';
import type { RevertReport } from './report.ts';
import type { Candidate } from './saved-keys.ts';
import { inBatches, SpooledList } from '../../transfer/write/spooled-list.ts';
import { idOf, type Change } from '../../transfer/write/change.ts';
import { parentsOf } from '../../transfer/write/parents.ts';
import type { Target, Targets } from './targets.ts';

export interface PlannedChange extends Change {
  readonly action: Action;
  /** The context of `stored`. The write replaces that state and nothing else. */
  readonly context: string;
}

const keysPerRead = 100;

/** The writes of a revert. All keys are read before the first is written. */
export class Plan {
  readonly changes: SpooledList<PlannedChange>;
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
    const stateOf = await this.#targets.read(
      target,
      batch.map(({ key }) => key),
    );
    const decided = batch.map((candidate) => {
      const { key } = candidate;
      const state = stateOf(key);
      const stored = storedVersions(state);
      const decision = decide(candidate, stored, { ...policy, target });
      return { ...decision, keyspace, key, stored, context: state.context };
    });
    const { cascades = [] } = shape ?? {};
    const cascadingTo = (change: Change) =>
      cascades.flatMap((link) => parentsOf(shape, link, change));
    const deleted = await this.#targets.findDeleted(
      decided.filter(({ action }) => isNoop(action)).flatMap(cascadingTo),
    );
    for (const { action, ...change } of decided) {
      if (action === 'conflicts') {
        this.#report.add(change, action, 'It was deleted during the revert.');
        continue;
      }
      const isOrphan = cascadingTo(change).some((parent) => deleted.has(idOf(parent)));
      const problem = isNoop(action) && !isOrphan ? undefined : findProblem(target, change);
      const isAtRisk = isOrphan && change.versions.length === 1 && !problem;
      if (action === 'expired' || (isNoop(action) && !isAtRisk)) this.#report.add(change, action);
      else if (problem) this.#report.add(change, 'skipped', problem);
      else this.#push({ ...change, action }, target);
    }
  }

  #push(change: PlannedChange, { mode, shape }: Target): void {
    const { action, keyspace } = change;
    if (action === 'replaced' || action === 'deleted') this.losses[action] += 1;
    if (mode === 'last-write-wins') this.unconditional.add(keyspace);
    for (const link of [...(shape?.cascades ?? []), ...(shape?.references ?? [])])
      for (const parent of parentsOf(shape, link, change)) this.referenced.add(idOf(parent));
    this.changes.push(change);
  }
}
