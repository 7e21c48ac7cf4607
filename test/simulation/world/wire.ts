import type { Cell } from '../../../src/replication/causality/cell.ts';
import {
  ReadOnlyError,
  ReplicaError,
  type CallOptions,
  type CellRef,
  type PrepareResult,
  type Replica,
  type StoredCell,
} from '../../../src/replication/replica/replica.ts';

import type { Defects } from '../controls/defects.ts';
import type { Message } from './holds.ts';
import type { Lane, Network } from './network.ts';
import type { Process } from './process.ts';
import type { Rounds } from './rounds.ts';
import type { Schedule } from './schedule.ts';
import type { Server } from './server.ts';
import type { Standby } from './standby.ts';
import type { Trace } from './trace.ts';

export interface LinkDeps {
  readonly schedule: Schedule;
  readonly network: Network;
  readonly trace: Trace;
  /** Collects every LWW version sent to a replica. */
  readonly offered: { key: string; cell: Cell }[];
  readonly rounds: Rounds;
  readonly onStored?: (ref: CellRef, cell: Cell) => void;
  readonly options: {
    readonly defects: Pick<Defects, 'trustsStandbys'>;
    readonly initialMembers?: number | undefined;
    readonly readsClocks?: boolean | undefined;
  };
}

export interface Call<T> {
  readonly name: string;
  /** The cell being sent, for the trace. */
  readonly cell?: Cell;
  readonly key: string;
  readonly deadlineMs: number;
  readonly applyByMs?: number;
  /** Whether a lost response leaves the outcome unknown. */
  readonly writes: boolean;
  readonly lane?: Lane;
  readonly act: (replica: Replica, options: CallOptions) => Promise<T>;
}

/** The responding incarnation and its latest transaction id. */
export interface Responder {
  readonly incarnation: string;
  readonly xid: bigint;
}

/**
 * A connection from a process to a server. Messages can be lost, delayed, reordered or duplicated.
 *
 * It fails like a Postgres connection: a refused connection is DOWN immediately, silence is a TIMEOUT at the deadline,
 * and a broken connection leaves the outcome unknown. Each statement carries its deadline.
 */
export class Wire {
  readonly #id: string;
  readonly #deps: LinkDeps;
  readonly #process: Process;
  readonly #server: Server;
  readonly #onResponse: (heard: Responder, wrote: boolean) => void;
  /** The server boot that this connection belongs to. */
  boot: number;

  constructor(
    deps: LinkDeps,
    ends: { process: Process; server: Server },
    heard: (heard: Responder, wrote: boolean) => void = () => undefined,
  ) {
    this.#id = ends.server.id;
    this.#deps = deps;
    this.#process = ends.process;
    this.#server = ends.server;
    this.#onResponse = heard;
    this.boot = ends.server.boot;
  }

  send<T>(call: Call<T>): Promise<T> {
    const { network, schedule } = this.#deps;
    return new Promise((resolve, reject) => {
      const { clock, name } = this.#process;
      let settled = false;
      const settle = (options: () => void): void => {
        if (settled || !this.#process.alive) return;
        settled = true;
        cancel();
        options();
      };
      const cancel = clock.after(call.deadlineMs - clock.monotonicMs(), () =>
        settle(() => reject(new ReplicaError('TIMEOUT', 'no answer in time', call.writes))),
      );
      const { boot } = this;
      const delayMs = network.delay(name, this.#id, call.lane);
      const isLost = delayMs === undefined || network.isBlocked(name, call.key);
      this.#note('→', call, isLost ? 'lost' : '');
      if (isLost) return;
      const request = { from: name, to: this.#id, call: call.name, key: call.key };
      this.#travel(request, delayMs, () => this.#execute(call, { boot, resolve, reject, settle }));
      if (!network.duplicates(call.lane)) return;
      const again = network.delay(name, this.#id, call.lane) ?? delayMs;
      schedule.after(delayMs + again, () => this.#executeDuplicate(call, boot));
    });
  }

  #travel(message: Message, delayMs: number, arrive: () => void): void {
    const { network, schedule } = this.#deps;
    schedule.after(delayMs, () => network.deliver(message, arrive));
  }

  #execute<T>(call: Call<T>, to: ReplyTo<T>): void {
    const server = this.#server;
    const standby = server.standbys.get(this.#process.name);
    if (standby) return this.#askStandby(call, to, standby);
    if (server.state === 'DOWN') return this.#respond(call, to, { refused: true });
    server.arrive(() => {
      // The connection broke before the server read the request.
      if (server.boot !== to.boot) return this.#respond(call, to, { refused: true });
      const { boot } = server;
      const { incarnation, identityStore } = server.replica;
      const done = (reply: () => void, args: string): void => {
        this.#note('·', call, args);
        this.#respond(call, to, { reply, boot, incarnation, xid: identityStore.watermark });
      };
      const work = (): void => {
        call.act(server.replica, this.#optionsAt(call)).then(
          (value) => done(() => to.resolve(value), this.#format(value)),
          (error: unknown) =>
            done(() => to.reject(error as Error), error instanceof Error ? error.message : ''),
        );
      };
      const lost = (): void => to.reject(new ReplicaError('DOWN', 'connection lost', true));
      if (call.writes) server.transact(call.key, work, () => done(lost, 'aborted'));
      else work();
    });
  }

  /** Rejects connections to a standby, unless the `trustsStandbys` control is active. */
  #askStandby<T>(call: Call<T>, to: ReplyTo<T>, { boot, replica }: Standby): void {
    const { trustsStandbys } = this.#deps.options.defects;
    if (!trustsStandbys || to.boot !== boot) return this.#respond(call, to, { refused: true });
    const { incarnation } = replica;
    const done = (reply: () => void): void => {
      this.#note('·', call, 'by a standby');
      this.#respond(call, to, { reply, boot, incarnation, xid: 0n });
    };
    const reads = !call.writes && (call.lane !== 'register' || call.name === 'look');
    const work = reads
      ? call.act(replica, this.#optionsAt(call))
      : Promise.reject(new ReadOnlyError('a standby takes no writes'));
    work.then(
      (value) => done(() => to.resolve(value)),
      (error: unknown) => done(() => to.reject(error as Error)),
    );
  }

  #executeDuplicate(call: Call<unknown>, boot: number): void {
    const server = this.#server;
    if (server.standbys.has(this.#process.name)) return;
    if (server.state === 'DOWN' || server.boot !== boot) return;
    server.arrive(() => {
      if (server.boot !== boot) return;
      const work = (): void => {
        const acted = call.act(server.replica, this.#optionsAt(call));
        acted.then((value) => this.#note('=', call, this.#format(value))).catch(() => undefined);
      };
      if (call.writes) server.transact(call.key, work, () => undefined);
      else work();
    });
  }

  /** Converts deadlines from the caller's clock to the replica's. */
  #optionsAt({ deadlineMs, applyByMs = deadlineMs }: Call<unknown>): CallOptions {
    const aheadMs = this.#server.process.originMs - this.#process.originMs;
    return { deadlineMs: deadlineMs + aheadMs, applyByMs: applyByMs + aheadMs };
  }

  #respond<T>(call: Call<T>, to: ReplyTo<T>, outcome: Outcome): void {
    const response = { from: this.#id, to: this.#process.name, call: call.name, key: call.key };
    const delayMs = this.#deps.network.delay(response.from, response.to, call.lane);
    if (delayMs === undefined) return this.#note('←', call, 'lost');
    this.#travel(response, delayMs, () => {
      if (!this.#process.alive) return;
      if ('refused' in outcome) {
        this.#reconnect();
        return to.settle(() => to.reject(new ReplicaError('DOWN', 'connection refused', false)));
      }
      if (this.#bootNow !== outcome.boot) {
        // The server crashed after running the request, so the response is lost.
        this.#reconnect();
        return to.settle(() => to.reject(new ReplicaError('DOWN', 'connection lost', call.writes)));
      }
      this.boot = outcome.boot;
      this.#onResponse(outcome, call.writes);
      to.settle(outcome.reply);
    });
  }

  #reconnect(): void {
    this.boot = this.#bootNow;
  }

  /** The boot number of the server or standby that the name currently resolves to. */
  get #bootNow(): number {
    return this.#server.standbys.get(this.#process.name)?.boot ?? this.#server.boot;
  }

  #note(mark: string, call: Call<unknown>, args: string): void {
    const { trace, schedule } = this.#deps;
    if (!trace.isOn) return;
    const { name, cell, key } = call;
    const whole = cell ? `${name} ${formatCell(cell)}` : name;
    trace.add(schedule.nowMs, `${this.#process.name} ${mark} ${this.#id} ${whole} ${key} ${args}`);
  }

  #format(value: unknown): string {
    return this.#deps.trace.isOn ? formatResult(value) : '';
  }
}

interface ReplyTo<T> {
  readonly boot: number;
  readonly resolve: (value: T) => void;
  readonly reject: (error: Error) => void;
  readonly settle: (options: () => void) => void;
}

type Outcome =
  | { readonly refused: true }
  | (Responder & { readonly reply: () => void; readonly boot: number });

/** Formats a response for the trace. */
function formatResult(value: unknown): string {
  if (typeof value !== 'object' || value === null) return '';
  if ('status' in value && !('cluster' in value)) return String(value.status);
  if ('promised' in value && 'stored' in value) {
    const { promised, stored } = value as PrepareResult;
    return `${promised ? 'promised' : 'refused'} ${formatCell(stored.cell)}`;
  }
  if ('cell' in value) return formatCell((value as StoredCell).cell);
  return 'stored' in value ? `stored ${String(value.stored)}` : '';
}

/** Formats a cell's values, each with an abbreviated dot. */
export function formatCell({ siblings }: Cell): string {
  const versions = siblings.map(({ dot, value }) => {
    const text = value === null ? 'deleted' : value.slice(0, 12);
    return `${text}@${dot.actor.slice(0, 4)}${String(dot.counter).slice(-8)}`;
  });
  return `[${versions.join(' ')}]`;
}
