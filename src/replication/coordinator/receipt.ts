import { majority } from '../placement/quorum.ts';

/** A replica's status in one request, at the time of the response. */
export type ReplicaStatus =
  | 'OK'
  | 'STALE'
  | 'REPAIRED'
  | 'HINTED'
  | 'TIMEOUT'
  | 'DOWN'
  | 'REFUSED'
  | 'PENDING'
  | 'NOT_ASKED';

export interface ReplicaOutcome {
  readonly replica: string;
  readonly region?: string;
  readonly zone?: string;
  readonly role: 'PRIMARY' | 'FALLBACK';
  readonly status: ReplicaStatus;
  /** The duration of the call. Absent if it has not completed. */
  readonly elapsedMs?: number;
  /** A human-readable reason for a status other than OK. Never contains a connection string. */
  readonly reason?: string;
}

/** Reports how the replicas served a request. The service layer adds the name of the level. */
export interface Receipt {
  readonly replicationFactor: number;
  /** The number of replicas that hold the key, if a move makes it exceed `replicationFactor`. */
  readonly holders?: number | undefined;
  /** Do not compare it with a majority; use `isGlobalQuorum`. */
  readonly required: number;
  /** Set if `required` and `answered` count only the replicas in the gateway's region. */
  readonly isLocal?: true | undefined;
  /** The number of replicas that responded to the read or acknowledged the write. Hints are excluded. */
  readonly answered: number;
  /** The number of replicas that were behind the result. */
  readonly stale: number;
  /** The number of stale replicas that were repaired. */
  readonly repaired: number;
  readonly hinted: number;
  readonly replicas: readonly ReplicaOutcome[];
  /** The epoch of the topology that selected the replicas. */
  readonly epoch: number;
  /** The region of the gateway that served the request. */
  readonly region?: string | undefined;
  readonly leader?: string | undefined;
  readonly term?: number | undefined;
  /**
   * For a read with a bound or a leader: the result includes everything that its quorum held this long before the read
   * started. Absent if unknown.
   */
  readonly stalenessMs?: number | undefined;
  /** Set if the result came from memory, after the replicas that `answered` counts reported no change to it. */
  readonly validated?: true | undefined;
  readonly elapsedMs: number;
}

/** Reports whether the request waited for a majority of all the key's replicas. A local quorum never counts as one. */
export function isGlobalQuorum(
  { required, isLocal }: Pick<Receipt, 'required' | 'isLocal'>,
  replicationFactor: number,
): boolean {
  return !isLocal && required >= majority(replicationFactor);
}

/** In a combined receipt, a later status replaces an earlier one. A replica is NOT_ASKED only if no read asked it. */
const severity: readonly ReplicaStatus[] = [
  'NOT_ASKED',
  'OK',
  'PENDING',
  'REPAIRED',
  'STALE',
  'HINTED',
  'REFUSED',
  'TIMEOUT',
  'DOWN',
];

export function emptyReceipt(
  fields: Pick<Receipt, 'replicationFactor' | 'required' | 'epoch'>,
): Receipt {
  return { ...fields, answered: 0, stale: 0, repaired: 0, hinted: 0, replicas: [], elapsedMs: 0 };
}

function maxHolders(receipts: readonly Receipt[]): Pick<Receipt, 'holders'> {
  const max = Math.max(...receipts.map(({ holders = 0 }) => holders));
  return max === 0 ? {} : { holders: max };
}

/**
 * Combines the receipts of several keys conservatively. `required` and `answered` are the minimum, each replica gets its
 * worst status, and `stale`, `repaired` and `hinted` are summed.
 */
export function combineReceipts(receipts: readonly Receipt[]): Receipt {
  const [first, ...rest] = receipts;
  if (!first) throw new Error('Expected at least one receipt to combine.');
  if (rest.length === 0) return first;
  const replicas = new Map<string, ReplicaOutcome>();
  for (const outcome of receipts.flatMap((receipt) => receipt.replicas)) {
    const before = replicas.get(outcome.replica);
    const isWorse = !before || severity.indexOf(outcome.status) > severity.indexOf(before.status);
    if (isWorse) replicas.set(outcome.replica, outcome);
  }
  const sum = (count: (receipt: Receipt) => number): number =>
    receipts.reduce((total, receipt) => total + count(receipt), 0);
  const maxStalenessMs = Math.max(...receipts.map(({ stalenessMs = Infinity }) => stalenessMs));
  return {
    ...first,
    ...maxHolders(receipts),
    isLocal: receipts.find(({ isLocal }) => isLocal)?.isLocal,
    leader: rest.every(({ leader }) => leader === first.leader) ? first.leader : undefined,
    stalenessMs: maxStalenessMs === Infinity ? undefined : maxStalenessMs,
    validated: rest.every(({ validated }) => validated) ? first.validated : undefined,
    required: Math.min(...receipts.map(({ required }) => required)),
    answered: Math.min(...receipts.map(({ answered }) => answered)),
    stale: sum(({ stale }) => stale),
    repaired: sum(({ repaired }) => repaired),
    hinted: sum(({ hinted }) => hinted),
    replicas: [...replicas.values()],
    elapsedMs: Math.max(...receipts.map(({ elapsedMs }) => elapsedMs)),
  };
}
