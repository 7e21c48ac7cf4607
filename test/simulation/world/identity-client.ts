import type {
  BootstrapPromise,
  ProposerNumber,
  IdentityStore,
  ReplicaIdentity,
  StatusChange,
  Observation,
} from '../../../src/replication/replica/identity.ts';
import type { CallOptions } from '../../../src/replication/replica/replica.ts';
import type { Process } from './process.ts';
import type { Server } from './server.ts';
import { Wire, type LinkDeps } from './wire.ts';

/** Client for a replica's identity store, on its own connection. */
export class IdentityClient implements IdentityStore {
  verify: IdentityStore['verify'];
  readClock?: (options: CallOptions) => Promise<number>;
  readonly #wire: Wire;
  #latest: ReplicaIdentity | undefined;
  #acknowledged = { incarnation: '', xid: 0n };

  constructor(deps: LinkDeps, process: Process, server: Server) {
    this.#wire = new Wire(deps, { process, server });
    if (deps.options.readsClocks)
      this.readClock = (options) =>
        this.#ask('clock', async () => server.process.clock.nowMs(), options);
  }

  get latest(): ReplicaIdentity | undefined {
    return this.#latest;
  }

  get watermark(): bigint {
    const { incarnation, xid } = this.#acknowledged;
    return incarnation === this.#latest?.incarnation ? xid : 0n;
  }

  /** Records that a write was acknowledged on the data connection. */
  acknowledged(incarnation: string, xid: bigint): void {
    const before = this.#acknowledged;
    if (before.incarnation === incarnation && before.xid >= xid) return;
    this.#acknowledged = { incarnation, xid };
  }

  async readIdentity(options: CallOptions): Promise<ReplicaIdentity> {
    const ask = (register: IdentityStore): Promise<ReplicaIdentity> =>
      register.readIdentity(options);
    this.#latest = await this.#ask('look', ask, options);
    return this.#latest;
  }
  changeStatus(standing: StatusChange, options: CallOptions): Promise<boolean> {
    return this.#ask('become', (register) => register.changeStatus(standing, options), options);
  }
  bumpHeartbeat(expected: ReplicaIdentity, options: CallOptions): Promise<number | undefined> {
    return this.#ask('beat', (register) => register.bumpHeartbeat(expected, options), options);
  }
  resume(options: CallOptions): Promise<void> {
    return this.#ask('resume', (register) => register.resume(options), options);
  }
  restartLog(options: CallOptions): Promise<void> {
    return this.#ask('restart log', (register) => register.restartLog(options), options);
  }
  getObservations(options: CallOptions): Promise<readonly Observation[]> {
    return this.#ask('witnesses', (register) => register.getObservations(options), options);
  }
  saveObservations(witnesses: readonly Observation[], options: CallOptions): Promise<void> {
    return this.#ask(
      'remember',
      (register) => register.saveObservations(witnesses, options),
      options,
    );
  }
  prepareBootstrap(ballot: string, options: CallOptions): Promise<BootstrapPromise> {
    return this.#ask('found 1', (register) => register.prepareBootstrap(ballot, options), options);
  }
  acceptBootstrap(
    args: { ballot: string; cluster: string },
    options: CallOptions,
  ): Promise<boolean> {
    return this.#ask('found 2', (register) => register.acceptBootstrap(args, options), options);
  }
  lease(args: { owner: string; forMs: number }, options: CallOptions): Promise<boolean> {
    return this.#ask('lease', (register) => register.lease(args, options), options);
  }
  getMaxBallot(options: CallOptions): Promise<number> {
    return this.#ask('ballots', (register) => register.getMaxBallot(options), options);
  }
  getProposerNumbers(options: CallOptions): Promise<readonly ProposerNumber[]> {
    return this.#ask('numbers', (register) => register.getProposerNumbers(options), options);
  }
  saveProposerNumbers(numbers: readonly ProposerNumber[], options: CallOptions): Promise<void> {
    return this.#ask(
      'learn',
      (register) => register.saveProposerNumbers(numbers, options),
      options,
    );
  }

  #ask<T>(
    name: string,
    ask: (register: IdentityStore) => Promise<T>,
    { deadlineMs }: CallOptions,
  ): Promise<T> {
    const act = ({ identityStore }: { identityStore: IdentityStore }): Promise<T> =>
      ask(identityStore);
    return this.#wire.send({ name, key: '', deadlineMs, writes: false, lane: 'register', act });
  }
}
