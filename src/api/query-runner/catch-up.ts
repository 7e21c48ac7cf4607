import type { Clock } from '../../base/runtime/clock.ts';
import { mapInSlices } from '../../base/runtime/time-slices.ts';
import type { Model } from '../../data/models/model.ts';
import { matchesBriefly } from '../../data/queries/matches.ts';
import { everything } from '../../data/queries/query.ts';
import type { ScanWatch } from '../../data/service/read/watch/scan-watch.ts';
import type { Workspace } from '../../security/quotas/gateway-budget.ts';
import { HeldMemory, type ScanBudget } from './budget.ts';
import { indexesIn } from './plan-reports.ts';
import { meterOf, type Batch, type QueryReads } from './reads.ts';
import { isStop, mapUntilStop, type Gap, type Stop } from './stops.ts';
import { examine, type Examined, type Task, type Undecided } from './task.ts';

interface CatchUpDeps {
  readonly clock: Clock;
  readonly reads: QueryReads;
  readonly budget: ScanBudget;
  readonly memory: Workspace;
}

/** Tasks that have finished their scans. */
interface Scanned {
  readonly model: Model;
  readonly tasks: readonly Task[];
  readonly isRelated: boolean;
  readonly watch: ScanWatch;
  readonly decide: (results: readonly Undecided[]) => Promise<Stop | undefined>;
}

const keysPerRead = 250;
/** The related records that each changed one may need, even if the scans have used up the budget. */
const relatedPerRecord = 10;

/** Reads the records that have changed during the scans, and passes the matches to the tasks. */
export async function catchUp(deps: CatchUpDeps, scanned: Scanned): Promise<Stop | undefined> {
  const { model, tasks, isRelated, watch } = scanned;
  const changed = await deps.reads.changedKeys(watch);
  if (!changed) return gapIn(scanned);
  const keys = changed.filter((key) => !tasks.every((task) => task.has?.(key)));
  for (let size = keysPerRead; keys.length > 0;) {
    const held = new HeldMemory(deps.memory);
    const meter = meterOf(held.hold);
    const context = { model, isRelated, omitValues: false, isRereading: true, meter } as const;
    try {
      const batches = await deps.reads.read([{ kind: 'keys', keys: keys.slice(0, size) }], context);
      if (isStop(batches) && size > 1) {
        size = Math.ceil(size / 4);
        continue;
      }
      const stop = isStop(batches)
        ? batches
        : await deliver(deps, scanned, batches[0]?.edges ?? []);
      if (stop) return stop;
      keys.splice(0, size);
    } finally {
      held.release();
    }
  }
  return undefined;
}

async function deliver(
  { clock, budget }: CatchUpDeps,
  scanned: Scanned,
  edges: Batch['edges'],
): Promise<Stop | undefined> {
  const { model, tasks, decide } = scanned;
  const results = tasks.map((task) => ({ task, records: [] as Examined[] }));
  for (const { entry } of edges) {
    const record = examine(model, { query: { filter: everything, order: [] } }, entry);
    await mapInSlices(clock, results, ({ task, records }) => {
      const isMatch = matchesBriefly(task.query.filter, record.row);
      if (isMatch !== false) records.push({ ...record, isMatch });
    });
  }
  const open = results.flatMap(({ records }) => records.filter(({ isMatch }) => !isMatch));
  if (open.length > 0) budget.makeRoom(relatedPerRecord * open.length);
  const stop = await decide(results);
  if (stop) return stop;
  const outcome = await mapUntilStop(clock, results, ({ task, records }) => {
    const found = records.filter(({ isMatch }) => isMatch);
    if (task.addLate) return task.addLate(found) ? undefined : gapIn(scanned);
    return found
      .values()
      .map((record) => task.add(record))
      .find(isStop);
  });
  return isStop(outcome) ? outcome : undefined;
}

function gapIn({ model, tasks }: Scanned): Gap {
  const [index = ''] = tasks.flatMap(({ plan }) => indexesIn(plan));
  return { stop: 'gap', model: model.name, index };
}
