import { intentOf, type Cell } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import { read } from '../../../replication/coordinator/read/read.ts';
import type { ResolvedLevel } from '../request/request-plan.ts';
import type { Intents } from '../transactions/intents.ts';
import { withSessionErrors } from './session-errors.ts';

export type IntentOptions = Pick<ResolvedLevel, 'level' | 'plan' | 'finishesIntents'>;

interface IntentDeps {
  readonly coordinator: Deps;
  readonly intents: Pick<Intents, 'resolve' | 'finish'>;
}

/** Returns the committed state of a key whose `cell` holds a prepared write. It never waits for the transaction. */
export async function readCommittedState(
  { coordinator, intents }: IntentDeps,
  key: PlacedKey,
  cell: Cell,
  { level, plan, finishesIntents }: IntentOptions,
): Promise<Cell> {
  const intent = intentOf(cell);
  if (intent && finishesIntents) {
    const isFinished = await intents.finish(key, intent, { plan, abort: false });
    // Any intent in the second read is newer than this request, so the value beside it is recent enough.
    return isFinished ? (await read(coordinator, key, plan)).cell : cell;
  }
  if (intent && plan.scope === 'each' && key.regions) {
    // LOCAL_QUORUM does not look up intents, so it sees what this read returns only once the intent is finished.
    const isFinished = await intents.finish(key, intent, { plan, abort: false });
    if (isFinished) return (await read(coordinator, key, plan)).cell;
  }
  if (level.floor === 'none') return intents.resolve(key, cell, plan);
  // A session may have taken the cell from a single replica, whatever the plan says.
  return withSessionErrors(intents.resolve(key, cell, { ...plan, writeBack: false }));
}
