import type { Cell } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Plan } from '../../../replication/coordinator/plan.ts';
import { readCovering } from '../../../replication/coordinator/read/read-covering.ts';
import { read, type ReadResult } from '../../../replication/coordinator/read/read.ts';
import { toEntryInTurn } from '../entry.ts';
import type { Level } from '../../metadata/levels.ts';
import type { SessionManager } from '../sessions/session-manager.ts';
import type { Session } from '../sessions/session.ts';
import type { Entry } from '../store.ts';
import type { EntryRead, KeyInKeyspace, LocatedKey } from './entry-read.ts';
import { withSessionErrors } from './session-errors.ts';

interface SessionCoverageDeps {
  readonly coordinator: Deps;
  readonly sessions: SessionManager;
}

/** A result, and the plan that it was read with. */
interface ReadState {
  readonly readOptions: { readonly level: Level; readonly session: Session };
  readonly plan: Plan;
  readonly found: EntryRead;
}

/** Checks that a result is recent enough for its session, and reads further replicas if it is not. */
export class SessionCoverage {
  readonly #deps: SessionCoverageDeps;

  constructor(deps: SessionCoverageDeps) {
    this.#deps = deps;
  }

  /** Returns whether the result reflects the session's floor and its own versions' dependencies. */
  isCovered(target: KeyInKeyspace, state: ReadState): boolean {
    const { sessions } = this.#deps;
    const { level, session } = state.readOptions;
    if (level.floor === 'none') return true;
    const floor = sessions.floor(session, level, target);
    return sessions.isCovered(state.found.entry, floor, level) && !this.#mayMissDependencies(state);
  }

  /** Rejects with SESSION_UNSATISFIED if no reachable replica is recent enough. */
  async readUntilCovered(
    target: LocatedKey,
    { readOptions, plan, found }: ReadState,
  ): Promise<EntryRead> {
    const { coordinator, sessions } = this.#deps;
    const { level, session } = readOptions;
    const { placed: key } = target;
    const entryOf = (cell: Cell): Entry | Promise<Entry> =>
      toEntryInTurn(coordinator.clock, target, { cell, nowMs: coordinator.clock.nowMs() });
    const floor = sessions.floor(session, level, target);
    const covers = (cell: Cell): boolean => sessions.isCovered({ ...target, cell }, floor, level);
    const finish = async (reading: Promise<ReadResult>): Promise<EntryRead> => {
      const { cell, receipt } = await withSessionErrors(reading);
      return { entry: await entryOf(cell), receipt };
    };
    // The cell is about to be joined with others, and perhaps written back.
    let seen = found.entry.cell.isTrimmed ? await finish(read(coordinator, key, plan)) : found;
    if (!covers(seen.entry.cell))
      seen = await finish(readCovering(coordinator, key, { plan, covers, found: seen.entry.cell }));
    if (!sessions.hasUnlistedDependencies(seen.entry, level, session)) return seen;
    // The writer's unlisted dependencies were on a quorum, so any later read of that quorum includes them.
    const quorumPlan = sessions.planForDependencies(seen.entry, plan);
    const { cell, receipt } = await withSessionErrors(read(coordinator, key, quorumPlan));
    const entry = entryOf(key.convergence.join(seen.entry.cell, cell));
    const next = {
      readOptions: { level, session: sessions.withEntryRead(session, seen.entry) },
      plan: quorumPlan,
      found: { entry: entry instanceof Promise ? await entry : entry, receipt },
    };
    return this.isCovered(target, next) ? next.found : this.readUntilCovered(target, next);
  }

  /**
   * Returns whether a version's writer had seen more than the version lists, which the minting replica may lack. A
   * quorum that holds the version also holds everything its writer had seen.
   */
  #mayMissDependencies({ readOptions, plan, found: { entry, receipt } }: ReadState): boolean {
    const { sessions } = this.#deps;
    return (
      sessions.hasUnlistedDependencies(entry, readOptions.level, readOptions.session) &&
      !sessions.wasReadWithDependencies(entry, plan, receipt)
    );
  }
}
