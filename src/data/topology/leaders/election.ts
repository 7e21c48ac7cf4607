import { z } from 'zod';
import {
  initialLeadership,
  type Leadership,
  type RelievedReplica,
} from '../../../replication/placement/leaders.ts';

/** The part of the topology record that elections change. */
export interface LeaderRecord extends Leadership {
  /** Incremented on every update, including those that change no leader. */
  readonly version: number;
  /** For each unavailable replica, the record version in which a gateway last reported it. */
  readonly missed: Readonly<Record<string, number>>;
}

export const leaderRecordSchema = z.object({
  version: z.int(),
  elections: z.int(),
  away: z.array(z.string()),
  missed: z.record(z.string(), z.int()),
  relieved: z.array(z.object({ replica: z.string(), to: z.string().optional() })),
});

export const noElections: LeaderRecord = { ...initialLeadership, version: 0, missed: {} };

/**
 * Reports that a gateway cannot use the replica. Repeating the report stops gateways that can reach the replica from
 * restoring its leadership.
 */
export function markUnavailable(record: LeaderRecord, replica: string): LeaderRecord {
  const version = record.version + 1;
  const updated = { ...record, version, missed: { ...record.missed, [replica]: version } };
  if (record.away.includes(replica)) return updated;
  return { ...updated, elections: record.elections + 1, away: [...record.away, replica] };
}

/** Restores a replica's leadership. Returns undefined if it was reported after `version` or is already restored. */
export function markReturned(
  record: LeaderRecord,
  replica: string,
  version: number,
): LeaderRecord | undefined {
  const { [replica]: last, ...others } = record.missed;
  if (last !== version) return undefined;
  return withElection(record, { missed: others, away: record.away.filter((id) => id !== replica) });
}

/** Moves leadership off a replica at an operator's request. Returns undefined if nothing changes. */
export function relieve(record: LeaderRecord, request: RelievedReplica): LeaderRecord | undefined {
  if (record.relieved.some(({ replica, to }) => replica === request.replica && to === request.to))
    return undefined;
  const others = record.relieved.filter(({ replica }) => replica !== request.replica);
  return withElection(record, { relieved: [...others, request] });
}

/** Undoes `relieve`. Returns undefined if nothing changes. */
export function reinstate(record: LeaderRecord, id: string): LeaderRecord | undefined {
  const others = record.relieved.filter(({ replica }) => replica !== id);
  return others.length < record.relieved.length
    ? withElection(record, { relieved: others })
    : undefined;
}

function withElection(record: LeaderRecord, changes: Partial<LeaderRecord>): LeaderRecord {
  return { ...record, ...changes, version: record.version + 1, elections: record.elections + 1 };
}
