import type { Clock } from '../../../base/runtime/clock.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import { nextBallot } from '../../causality/ballot.ts';
import type {
  BootstrapPromise,
  ProposerNumber,
  IdentityStore,
  ReplicaIdentity,
  StatusChange,
  Observation,
} from '../identity.ts';
import { ReplicaError, type CallOptions } from '../replica.ts';
import { Batcher } from './batching/batcher.ts';
import type { SharedConnections } from './batching/shared-connections.ts';
import { maxConnectMs, type Connection, type Row } from './connection/connection.ts';
import { levelOfSession } from './gateway-names.ts';
import { parseIdentity, parseObservation } from './identity-rows.ts';
import { raisePromiseFloor } from './statements/empty-row-statements.ts';
import * as sql from './statements/identity-statements.ts';
import type { Statement } from './statements/statements.ts';

export interface PostgresIdentityOptions {
  readonly id: string;
  readonly url: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly connectMs: number;
  readonly prepare: (force: boolean) => Promise<void>;
  readonly shared?: SharedConnections;
}

/** A transaction that wrote a log row. `serverMs` is about when it was acknowledged, on the replica's clock. */
interface LoggedCommit {
  readonly incarnation: string;
  readonly xid: bigint;
  readonly serverMs: number;
}

/** Responses on several connections can overtake each other, so the last one need not be of the last commit. */
const maxLoggedCommits = 32;

export class PostgresIdentity implements IdentityStore {
  verify: IdentityStore['verify'];
  readonly #options: PostgresIdentityOptions;
  readonly #batcher: Batcher;
  #latest: ReplicaIdentity | undefined;
  #committed: { incarnation: string; xid: bigint } | undefined;
  readonly #logged: LoggedCommit[] = [];
  #locationQuery = { server: true, timeline: true };

  constructor(options: PostgresIdentityOptions) {
    const { id, url, clock, metrics, connectMs, prepare, shared } = options;
    this.#options = options;
    this.#batcher = new Batcher({
      replica: id,
      clock,
      metrics,
      connections: 1,
      shared,
      maxBatchSize: 1,
      maxQueueSize: 1_000,
      connect: { url, clock, connectMs, lane: 'control' },
      prepare,
      onConnected: async ({ identity }) => this.#recordIdentity(identity),
      onWritten: () => undefined,
    });
  }

  get latest(): ReplicaIdentity | undefined {
    return this.#latest;
  }

  get watermark(): bigint {
    const { incarnation, xid } = this.#committed ?? { incarnation: '', xid: 0n };
    return incarnation === this.#latest?.incarnation ? xid : 0n;
  }

  /** Runs the `verify` hook for a new data path connection, before the connection is used. */
  async verifyConnection(connection: Connection): Promise<ReplicaIdentity> {
    const { identity } = connection;
    this.#recordIdentity(identity);
    const { clock, connectMs } = this.#options;
    const verified = await this.verify?.(identity, clock.monotonicMs() + maxConnectMs(connectMs));
    if (verified) connection.setIdentity(verified);
    return connection.identity;
  }

  recordCommit(xid: bigint, connection: Connection, kind?: { readonly isLogged?: true }): void {
    const { incarnation } = connection.identity;
    if (kind?.isLogged) {
      const serverMs = this.#options.clock.nowMs() + connection.clockOffsetMs;
      if (this.#logged.push({ incarnation, xid, serverMs }) > maxLoggedCommits)
        this.#logged.shift();
    }
    const before = this.#committed;
    // A late response from the former incarnation must not replace the watermark of the current one.
    const isNewer = before?.incarnation === incarnation ? xid > before.xid : this.watermark === 0n;
    if (isNewer) this.#committed = { incarnation, xid };
  }

  async lacksWrites({ incarnation }: ReplicaIdentity, options: CallOptions): Promise<boolean> {
    const commits = this.#logged.filter((commit) => commit.incarnation === incarnation);
    if (commits.length === 0) return false;
    const xids = commits.map(({ xid }) => String(xid));
    const values = [incarnation, xids, commits.map(({ serverMs }) => serverMs)];
    const query = { statement: sql.findLostCommit, writes: false };
    return (await this.run(query, values, options.deadlineMs)).length > 0;
  }

  async coverEarlierPromises(identity: ReplicaIdentity, options: CallOptions): Promise<void> {
    const { status, statusAgeMs, clockOffsetMs, boot } = identity;
    const nowMs = this.#options.clock.nowMs();
    const startedMs = Number(boot.split(' ')[1]) * 1_000;
    if (status !== 'admitted' || startedMs <= nowMs + clockOffsetMs - statusAgeMs) return;
    // A server whose clock is ahead must not push every ballot into the future.
    const floor = nextBallot(0, { number: 0, nowMs: Math.min(startedMs, nowMs) });
    const query = { statement: raisePromiseFloor, writes: true };
    await this.run(query, [floor], options.deadlineMs).catch((error: unknown) => {
      // A database that refuses writes accepts no ballot either, and can still serve reads.
      if (!(error instanceof ReplicaError) || error.fault !== 'REFUSED') throw error;
    });
  }

  async readIdentity({ deadlineMs }: CallOptions): Promise<ReplicaIdentity> {
    const { clock, shared } = this.#options;
    const sentMs = clock.nowMs();
    const query = { statement: sql.identify(this.#locationQuery), writes: false };
    const [row] = await this.run(query, [], deadlineMs);
    const identity = parseIdentity(row, (sentMs + clock.nowMs()) / 2);
    this.#recordIdentity(identity);
    shared?.onIdentified(identity);
    return identity;
  }

  async readClock({ deadlineMs }: CallOptions): Promise<number> {
    const { clock, shared } = this.#options;
    const sentMs = clock.nowMs();
    const [row] = await this.run({ statement: sql.readClock, writes: false }, [], deadlineMs);
    const serverMs = Number(row?.[0]);
    const reading = { sentMs, receivedMs: clock.nowMs(), serverMs };
    // After a clock step, statement deadlines would otherwise be wrong until each connection is used.
    for (const { connection } of shared?.openSlots ?? []) connection?.observeClock(reading);
    return serverMs;
  }

  async changeStatus(change: StatusChange, { deadlineMs }: CallOptions): Promise<boolean> {
    const { from, to, incarnation, cluster, name, location, cause, heartbeat, promiseFloor } =
      change;
    const rows = await this.run(
      { statement: sql.changeStatus, writes: true },
      [
        from.incarnation,
        from.status,
        incarnation ?? null,
        to,
        cluster,
        name,
        location.server,
        location.timeline,
        cause,
        heartbeat,
        promiseFloor,
        from.boot ?? null,
      ],
      deadlineMs,
    );
    return rows.length > 0;
  }

  async bumpHeartbeat(
    { incarnation, boot }: ReplicaIdentity,
    { deadlineMs }: CallOptions,
  ): Promise<number | undefined> {
    const query = { statement: sql.bumpHeartbeat, writes: true };
    const [row] = await this.run(query, [incarnation, boot], deadlineMs);
    return row === undefined ? undefined : Number(row[0]);
  }

  async connectedLevels({ deadlineMs }: CallOptions): Promise<readonly number[]> {
    const rows = await this.run({ statement: sql.sessionNames, writes: false }, [], deadlineMs);
    return rows.flatMap(([name]) => levelOfSession(String(name)) ?? []);
  }

  async excludeLegacyGateways(level: number, options: CallOptions): Promise<void> {
    await this.run({ statement: sql.raiseGatewayLevel, writes: true }, [level], options.deadlineMs);
    await this.readIdentity(options);
  }

  async resume({ deadlineMs }: CallOptions): Promise<void> {
    await this.run({ statement: sql.resumeWrites, writes: true }, [], deadlineMs);
  }

  async restartLog({ deadlineMs }: CallOptions): Promise<void> {
    await this.run({ statement: sql.restartLog, writes: true }, [], deadlineMs);
  }

  async getObservations({ deadlineMs }: CallOptions): Promise<readonly Observation[]> {
    const query = { statement: sql.readWitnesses, writes: false };
    return (await this.run(query, [], deadlineMs)).map(parseObservation);
  }

  async saveObservations(
    observations: readonly Observation[],
    { deadlineMs }: CallOptions,
  ): Promise<void> {
    const column = <K extends keyof Observation>(name: K) =>
      observations.map((observation) => observation[name]);
    const values = [
      column('replica'),
      column('incarnation'),
      column('heartbeat'),
      column('xid').map(String),
      column('server'),
      column('timeline'),
    ];
    await this.run({ statement: sql.saveWitnesses, writes: true }, values, deadlineMs);
  }

  async prepareBootstrap(ballot: string, { deadlineMs }: CallOptions): Promise<BootstrapPromise> {
    const query = { statement: sql.prepareBootstrap, writes: true };
    const [row = []] = await this.run(query, [ballot], deadlineMs);
    const [promised, accepted, cluster] = row;
    return {
      promised: promised === true,
      accepted: String(accepted),
      cluster: typeof cluster === 'string' ? cluster : undefined,
    };
  }

  async acceptBootstrap(
    { ballot, cluster }: { ballot: string; cluster: string },
    { deadlineMs }: CallOptions,
  ): Promise<boolean> {
    const query = { statement: sql.acceptBootstrap, writes: true };
    return (await this.run(query, [ballot, cluster], deadlineMs)).length > 0;
  }

  async lease(
    { owner, forMs }: { owner: string; forMs: number },
    { deadlineMs }: CallOptions,
  ): Promise<boolean> {
    const query = { statement: sql.leaseRepair, writes: true };
    return (await this.run(query, [owner, forMs], deadlineMs)).length > 0;
  }

  async getMaxBallot({ deadlineMs }: CallOptions): Promise<number> {
    const [row] = await this.run({ statement: sql.maxBallot, writes: false }, [], deadlineMs);
    return Number(row?.[0]);
  }

  async getProposerNumbers({ deadlineMs }: CallOptions): Promise<readonly ProposerNumber[]> {
    const rows = await this.run({ statement: sql.readNumbers, writes: false }, [], deadlineMs);
    return rows.map(([number, owner, seenAtMs]) => {
      return { number: Number(number), owner: String(owner), seenAtMs: Number(seenAtMs) };
    });
  }

  async saveProposerNumbers(
    numbers: readonly ProposerNumber[],
    { deadlineMs }: CallOptions,
  ): Promise<void> {
    const values = [
      numbers.map(({ number }) => number),
      numbers.map(({ owner }) => owner),
      numbers.map(({ seenAtMs }) => seenAtMs),
    ];
    await this.run({ statement: sql.saveNumbers, writes: true }, values, deadlineMs);
  }

  close(): Promise<void> {
    return this.#batcher.close();
  }

  #recordIdentity(identity: ReplicaIdentity): void {
    this.#logNewWarnings(identity);
    this.#latest = identity;
    const { server, timeline } = identity.location;
    this.#locationQuery = { server: server !== '', timeline: timeline !== 0 };
  }

  /** Logs each problem when it first appears, instead of for every connection. */
  #logNewWarnings(identity: ReplicaIdentity): void {
    const { id: replica, log } = this.#options;
    for (const warning of identity.warnings ?? [])
      if (!this.#latest?.warnings?.includes(warning)) log.warn({ replica }, warning);
    const { server, timeline } = identity.location;
    const wasLocated = this.#locationQuery.server && this.#locationQuery.timeline;
    if (wasLocated && (server === '' || timeline === 0))
      log.warn(
        { replica, server: server !== '', timeline: timeline !== 0 },
        'database does not expose its system identifier or timeline; a restored copy can only be detected by its heartbeat and transaction IDs',
      );
  }

  run(
    { statement, writes }: { statement: Statement; writes: boolean },
    values: readonly unknown[],
    deadlineMs: number,
  ): Promise<readonly Row[]> {
    const kind = {
      name: statement.name,
      statement,
      writes,
      keyOf: () => '',
      values: () => values,
      replies: (rows: readonly Row[]) => [rows],
    };
    return this.#batcher.call(kind, undefined, deadlineMs);
  }
}
