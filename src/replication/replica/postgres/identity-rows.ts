import { gatewayLevel } from '../gateway-level.ts';
import type { ReplicaIdentity, RepairCause, MemberStatus, Observation } from '../identity.ts';
import { ReplicaError } from '../replica.ts';
import type { Row } from './connection/prepared.ts';
import { parseWarnings } from './server-warnings.ts';

/**
 * Parses the result of `identify`. `nowMs` is the gateway's wall time when it was read. Throws if this version is
 * locked out.
 */
export function parseIdentity(row: Row | undefined, nowMs: number): ReplicaIdentity {
  if (!row)
    throw new ReplicaError(
      'REFUSED',
      'the database has no replica identity (table "replica" is empty)',
      false,
    );
  const [incarnation, serverMs, status, statusAgeMs, cause, cluster, name, ...rest] = row;
  const [heartbeat, nextXid, boot, server, timeline, recordedServer, recordedTimeline] = rest;
  const [paused, isRenumbered, epoch, minGatewayLevel, warnings] = rest.slice(7);
  if (Number(minGatewayLevel) > gatewayLevel)
    throw new ReplicaError(
      'DOWN',
      `this cluster uses features of a newer Quorate (gateway level ${Number(minGatewayLevel)}; this version has ${gatewayLevel}); upgrade this gateway`,
      false,
    );
  return {
    incarnation: String(incarnation),
    clockOffsetMs: Number(serverMs) - nowMs,
    status: status as MemberStatus,
    statusAgeMs: Number(statusAgeMs),
    cause: cause as RepairCause | '',
    cluster: typeof cluster === 'string' ? cluster : undefined,
    name: typeof name === 'string' ? name : undefined,
    heartbeat: Number(heartbeat),
    nextXid: BigInt(String(nextXid)),
    paused: typeof paused === 'string' ? paused : undefined,
    isRenumbered: isRenumbered === true,
    epoch: Number(epoch),
    minGatewayLevel: Number(minGatewayLevel),
    warnings: parseWarnings(warnings),
    boot: `${String(server)} ${String(boot)}`,
    location: { server: String(server), timeline: Number(timeline) },
    recordedLocation: { server: String(recordedServer), timeline: Number(recordedTimeline) },
  };
}

export function parseObservation(row: Row): Observation {
  const [replica, incarnation, heartbeat, xid, server, timeline] = row;
  return {
    replica: String(replica),
    incarnation: String(incarnation),
    heartbeat: Number(heartbeat),
    xid: BigInt(String(xid)),
    server: String(server),
    timeline: Number(timeline),
  };
}
