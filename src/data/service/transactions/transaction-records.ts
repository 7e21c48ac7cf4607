import { registerOf, type Cell } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import type { Decision } from '../../../replication/paxos/proposer.ts';
import {
  idempotencyWindowMs,
  type TransactionRecord,
} from '../../../replication/transactions/record.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { RequestTimes } from '../request/request-plan.ts';
import { registerSystemKeyspace } from '../../metadata/system/system-keyspace.ts';
import { majorityPlanFor, readChosen } from './chosen-cell.ts';

/** The name of the system keyspace. Its keys are transaction IDs. */
export const recordKeyspaceName = 'transactions';

export interface RecordChange<Changed> {
  /** Returns its input to leave the record unchanged. It may run several times. */
  readonly modify: (before: TransactionRecord | undefined) => Changed;
  readonly times: RequestTimes;
  /** If set, a change that may have been stored fails with WRITE_UNCERTAIN and this ID. */
  readonly writeId?: string;
}

/**
 * Stores the records of transactions. Unlike `SystemRecords`, it has no cache and its reads are linearizable.
 *
 * A record expires with its idempotency window, which spares each transaction a round to remove it. It is honored
 * until the tombstone reaper purges it, and the reaper waits until no intent of it stands.
 */
export class TransactionRecords {
  readonly #deps: Deps;
  readonly #cluster: Cluster;
  readonly #keyspace: Keyspace;

  constructor(deps: Deps, cluster: Cluster) {
    this.#deps = deps;
    this.#cluster = cluster;
    this.#keyspace = registerSystemKeyspace(cluster, recordKeyspaceName);
  }

  async read(transaction: string, times: RequestTimes): Promise<TransactionRecord | undefined> {
    return decode((await readChosen(this.#deps, this.#place(transaction), times)).cell);
  }

  /** Starts the prepare of the next `change`, which then needs only one round trip. */
  prepareEarly(transaction: string, times: RequestTimes): void {
    const key = this.#place(transaction);
    this.#deps.consensus.prepareEarly(key, majorityPlanFor(key, times));
  }

  /** Changes the record in one consensus round, and returns it. Undefined removes it. */
  async change<Changed extends TransactionRecord | undefined>(
    transaction: string,
    { modify, times, writeId }: RecordChange<Changed>,
  ): Promise<Changed> {
    const { consensus, hybridClock, clock, random } = this.#deps;
    const versionId = random.uuid();
    const decide = (state: Cell): Decision<Changed> => {
      const before = decode(state);
      const result = modify(before);
      if (result === before) return { kind: 'answer', result };
      const content = result
        ? { value: JSON.stringify(result), expiresAtMs: expiryOf(clock.nowMs()) }
        : { value: null };
      const version = { writeId: versionId, writtenAtUs: hybridClock.tick(), ...content };
      return { kind: 'write', result, draft: { version } };
    };
    const key = this.#place(transaction);
    const request = { plan: majorityPlanFor(key, times), operation: { decide } };
    return (await consensus.run(key, writeId ? { ...request, writeId } : request)).result;
  }

  #place(transaction: string): PlacedKey {
    return this.#cluster.placeKey(this.#keyspace, transaction);
  }
}

function expiryOf(nowMs: number): number {
  return Math.ceil(nowMs + idempotencyWindowMs);
}

function decode(cell: Cell): TransactionRecord | undefined {
  const value = registerOf(cell)?.value;
  return value ? (JSON.parse(value) as TransactionRecord) : undefined;
}
