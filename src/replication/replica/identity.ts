import type { CallOptions } from './cell-ref.ts';

/**
 * A replica's membership status.
 *
 * - `new`: an empty or wiped database that belongs to no cluster.
 * - `repairing`: accepts writes but does not vote, because it may have lost acknowledged data.
 * - `admitted`: a full member.
 */
export type MemberStatus = 'new' | 'repairing' | 'admitted';

/** The identity of a database, read on every new connection. */
export interface ReplicaIdentity {
  readonly incarnation: string;
  /** The replica's clock minus the gateway's. */
  readonly clockOffsetMs: number;
  readonly status: MemberStatus;
  readonly statusAgeMs: number;
  /** The reason for the repair: the database was empty, or it may be an older copy. */
  readonly cause: RepairCause | '';
  /** The cluster ID and the replica's name in it. Undefined while the replica is new. */
  readonly cluster: string | undefined;
  readonly name: string | undefined;
  /** A counter that increases while the replica is in use and with every new incarnation. */
  readonly heartbeat: number;
  /** The next transaction ID. All lower ones have started. */
  readonly nextXid: bigint;
  /**
   * The incarnation under which writes were paused, if any. A copy made since then holds every acknowledged write.
   * Differs from `incarnation` once that copy has been admitted.
   */
  readonly paused: string | undefined;
  /**
   * True if the change log contains transaction IDs that this server has not reached. This happens after restoring a
   * dump, which copies rows but not the transaction counter.
   */
  readonly isRenumbered: boolean;
  /** The fence: the oldest topology epoch that the replica accepts. 0 if it was never raised. */
  readonly epoch: number;
  /** Gateways below this level are locked out (see `featureLevels`). Absent for in-memory replicas. */
  readonly minGatewayLevel?: number;
  /** Settings of the database that are unsafe or slow, each with its fix. Absent for in-memory replicas. */
  readonly warnings?: readonly string[];
  /** Changes whenever the server restarts, or another database takes this one's place. */
  readonly boot: string;
  /** The server that the database is on now. `recordedLocation` is the one stored at the last status change. */
  readonly location: ServerLocation;
  readonly recordedLocation: ServerLocation;
}

export type RepairCause = 'empty' | 'copy';

export interface ServerLocation {
  /** The system identifier and database OID, or '' if the role may not read them. */
  readonly server: string;
  /** Increases on standby promotion and on point-in-time recovery. */
  readonly timeline: number;
}

/** The last state in which gateways saw a replica. It is stored on the other replicas. */
export interface Observation extends ServerLocation {
  readonly replica: string;
  readonly incarnation: string;
  readonly heartbeat: number;
  /** The highest acknowledged transaction ID. A database that has not reached it has lost data. */
  readonly xid: bigint;
}

/** A compare-and-swap of a replica's status. It applies only if `from` still matches. */
export interface StatusChange {
  readonly from: {
    readonly incarnation: string;
    readonly status: MemberStatus;
    readonly boot?: string;
  };
  readonly to: 'repairing' | 'admitted';
  readonly incarnation?: string;
  readonly cluster: string;
  readonly name: string;
  readonly location: ServerLocation;
  readonly cause: RepairCause | '';
  /** The new heartbeat will exceed both this value and the current one. */
  readonly heartbeat: number;
  /** Ballots up to this value will be rejected. The floor never decreases. */
  readonly promiseFloor: number;
}

/** A replica's response to the prepare phase of choosing a new cluster's ID. */
export interface BootstrapPromise {
  /** False if a later ballot was promised. The other fields must then be ignored. */
  readonly promised: boolean;
  /** The ballot under which `cluster` was accepted, or '' if none was. */
  readonly accepted: string;
  readonly cluster: string | undefined;
}

export interface ProposerNumber {
  readonly number: number;
  readonly owner: string;
  /** The time the owner was last seen, in Unix ms. */
  readonly seenAtMs: number;
}

/**
 * Stores a replica's identity and its observations of the other replicas.
 *
 * It uses its own connection, because it must work before the data path opens. Failed calls reject with a
 * `ReplicaError`.
 */
export interface IdentityStore {
  readonly latest: ReplicaIdentity | undefined;
  /** The highest transaction ID that `latest.incarnation` has acknowledged to this gateway. */
  readonly watermark: bigint;
  /**
   * Hook that runs on each new data path connection before it is used. It resolves to the identity, which it may have
   * changed. If it rejects, the waiting calls fail with that error. Connections close once `readIdentity` finds
   * another instance (see `isSameInstance`), so the next call runs the hook again.
   */
  verify: ((identity: ReplicaIdentity, deadlineMs: number) => Promise<ReplicaIdentity>) | undefined;
  readIdentity(options: CallOptions): Promise<ReplicaIdentity>;
  /**
   * Reports whether the change log lacks one of the last writes that this incarnation acknowledged to this gateway.
   * Absent for in-memory replicas, where nothing else uses transaction IDs, so that `watermark` is enough.
   */
  lacksWrites?(identity: ReplicaIdentity, options: CallOptions): Promise<boolean>;
  /**
   * If the server has restarted since the replica was admitted, raises the promise floor to the time of that start.
   * Promises are not logged, so nothing else shows that a restored copy lacks one. Absent for in-memory replicas.
   */
  coverEarlierPromises?(identity: ReplicaIdentity, options: CallOptions): Promise<void>;
  /** Reads the database's wall clock, in Unix ms. Absent if the replica has no independent clock. */
  readClock?(options: CallOptions): Promise<number>;
  changeStatus(change: StatusChange, options: CallOptions): Promise<boolean>;
  /** Increments the heartbeat and returns it. Returns undefined if the incarnation or the boot has changed. */
  bumpHeartbeat(expected: ReplicaIdentity, options: CallOptions): Promise<number | undefined>;
  /** Returns the levels of the connected gateways. In-memory replicas omit this method and the next. */
  connectedLevels?(options: CallOptions): Promise<readonly number[]>;
  /** Stops gateways below `level` from starting or writing, and refreshes `latest`. Never lowers the level. */
  excludeLegacyGateways?(level: number, options: CallOptions): Promise<void>;
  /** Allows writes again after a pause. */
  resume(options: CallOptions): Promise<void>;
  /** Truncates the log if `isRenumbered`. Its rows could be neither read nor trimmed, and would hide new ones. */
  restartLog(options: CallOptions): Promise<void>;
  getObservations(options: CallOptions): Promise<readonly Observation[]>;
  /** Stores the observations, keeping the newer one for each replica. */
  saveObservations(observations: readonly Observation[], options: CallOptions): Promise<void>;
  /** Runs the Paxos prepare phase for the cluster ID. Only `new` replicas promise or accept. */
  prepareBootstrap(ballot: string, options: CallOptions): Promise<BootstrapPromise>;
  acceptBootstrap(
    proposal: { readonly ballot: string; readonly cluster: string },
    options: CallOptions,
  ): Promise<boolean>;
  /** Acquires or renews the exclusive lease to repair this replica. Returns false if another owner holds it. */
  lease(
    request: { readonly owner: string; readonly forMs: number },
    options: CallOptions,
  ): Promise<boolean>;
  /** Returns the highest ballot promised or accepted for any key. Scans the whole table. */
  getMaxBallot(options: CallOptions): Promise<number>;
  getProposerNumbers(options: CallOptions): Promise<readonly ProposerNumber[]>;
  saveProposerNumbers(numbers: readonly ProposerNumber[], options: CallOptions): Promise<void>;
}

/** Reports whether two identities are of one incarnation, with no restart or move between them. */
export function isSameInstance(a: ReplicaIdentity, b: ReplicaIdentity | undefined): boolean {
  return a.incarnation === b?.incarnation && a.boot === b.boot;
}

export function newerObservation(a: Observation | undefined, b: Observation): Observation {
  if (!a || b.heartbeat > a.heartbeat) return b;
  if (a.heartbeat > b.heartbeat || a.incarnation !== b.incarnation) return a;
  return b.xid > a.xid ? b : a;
}
