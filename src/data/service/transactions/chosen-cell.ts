import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import { readIf, type ReadResult } from '../../../replication/coordinator/read/read.ts';
import { agreeOnConsensus, noOperation } from '../../../replication/paxos/proposer.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { RequestTimes } from '../request/request-plan.ts';

/** The keys of a transaction, and its record, can have different replication factors. */
export function majorityPlanFor(key: PlacedKey, { startMs, deadlineMs }: RequestTimes): Plan {
  return { startMs, deadlineMs, need: majority(key.replicationFactor), writeBack: true };
}

/** Reads the cell that consensus has chosen. It may hold an intent. */
export async function readChosen(
  deps: Deps,
  key: PlacedKey,
  times: RequestTimes,
): Promise<Pick<ReadResult, 'cell' | 'receipt'>> {
  const plan = majorityPlanFor(key, times);
  const agreed = await readIf(deps, key, { plan, usable: agreeOnConsensus });
  return agreed ?? deps.consensus.run(key, { plan, operation: noOperation });
}
