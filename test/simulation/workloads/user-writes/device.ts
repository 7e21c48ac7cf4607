import { StoreError, type ErrorCode } from '../../../../src/base/errors.ts';
import type { Model } from '../../../../src/data/models/model.ts';
import type { Random } from '../../../../src/base/runtime/random.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import { grants, type RecordWrite, type UserWriteHistory } from '../../checkers/user-writes.ts';
import { expectedCodes } from '../../client.ts';
import { GatewayKilled, type Gateway } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';
import { callerOf, modelAt, plan, type Mutation } from './schema.ts';

export interface Run extends UserWriteHistory {
  /** The time that the gateways' clocks have skipped. */
  skippedMs: number;
  /** False from the start of a push that removes `@generated` until the faults have ended. */
  hasGeneratedIds: boolean;
}

export interface Request extends Omit<Mutation, 'user'> {
  readonly level: LevelName;
  /** Sends the write through the generic fields. */
  readonly isGeneric?: boolean;
  /** What the checker needs to know about the input. */
  readonly facts?: Partial<RecordWrite>;
}

export const sessionLevels: readonly LevelName[] = ['READ_YOUR_WRITES', 'SESSION', 'CAUSAL'];
const refusals: readonly ErrorCode[] = ['FORBIDDEN', 'CONFLICT', 'NOT_FOUND', 'BAD_USER_INPUT'];
const maxAttempts = 3;
const skips = new WeakMap<Gateway, number>();

/** Moves a gateway's clock past the time that the run has skipped. A replacement starts without it. */
export function catchUp(gateway: Gateway, { skippedMs }: Run): Gateway {
  gateway.process.skewMs += skippedMs - (skips.get(gateway) ?? 0);
  skips.set(gateway, skippedMs);
  return gateway;
}

/** One client of a user, or of a WRITER if `user` is undefined. It records what it writes and sees. */
export class Device {
  readonly world: World;
  readonly user: string | undefined;
  readonly random: Random;
  /** The index of the only gateway to use. Default: each attempt picks one. */
  home: number | undefined;
  readonly #run: Run;
  readonly #process: number;
  readonly #inSession = new Set<string>();
  #session: string | undefined;

  constructor(world: World, run: Run, user: string | undefined) {
    this.world = world;
    this.user = user;
    this.#run = run;
    this.#process = world.newProcess();
    this.random = world.randomFor(`device ${this.#process}`);
  }

  chance(share: number): boolean {
    return this.random.next() < share;
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.random.next() * items.length)]!;
  }

  think(maxMs: number): Promise<void> {
    return this.world.sleep(this.random.next() * maxMs);
  }

  /** Sends a write, and retries it if it has an idempotency key. Returns undefined if it was never sent. */
  async submit(request: Request): Promise<RecordWrite | undefined> {
    const { world } = this;
    let write: RecordWrite | undefined;
    let isUncertain = false;
    for (let left = request.idempotencyKey ? maxAttempts : 1; left > 0; left -= 1) {
      const chosen =
        this.home === undefined ? this.pick(world.gateways) : world.gateways[this.home];
      const gateway = catchUp(chosen!, this.#run);
      const model = await gateway
        .ask(() => modelAt(gateway, world.options.requestMs))
        .catch((error: unknown) => void this.#codeOf(error));
      if (!model) continue;
      const planned = this.#plan(gateway, model, request);
      write ??= this.#begin(request, planned.key, model);
      // A push has changed the ID. A client's `expectedId` refuses such a retry.
      if (planned.key !== write.id) break;
      const error = await this.#attempt(gateway, planned, write);
      if (!error) return write;
      write.code = this.#codeOf(error);
      isUncertain ||= !(error instanceof StoreError && error.outcome === 'NONE');
      if (refusals.includes(write.code as ErrorCode)) break;
      await this.think(60);
    }
    if (write && !isUncertain)
      Object.assign(write, { status: 'refused', end: world.history.tick() });
    return write;
  }

  #plan(gateway: Gateway, model: Model, request: Request) {
    const mutation = { ...request, user: this.user };
    const planned = plan(gateway, model, mutation);
    if (request.isGeneric)
      return { ...planned, record: undefined, overwrite: planned.kind === 'put' };
    const { idInputs } = this.world.options.defects;
    if (!idInputs || !planned.record?.isKeyGenerated || !request.idempotencyKey) return planned;
    return { ...planned, key: plan(gateway, model, { ...mutation, ...idInputs }).key };
  }

  #begin({ action, level, facts, isGeneric }: Request, id: string, model: Model): RecordWrite {
    const { world, user } = this;
    const isByAuthor = user !== undefined && !(user in grants);
    const write: RecordWrite = {
      number: world.newValue(),
      action,
      id,
      user,
      level,
      start: world.history.tick(),
      end: Infinity,
      status: 'unknown',
      isAnyLevel: isByAuthor && !isGeneric && !facts?.seats && model.shape.isGenerated === true,
      isInSession: sessionLevels.includes(level) && this.#inSession.has(id),
      ...facts,
    };
    this.#run.writes.push(write);
    return write;
  }

  /** Returns the error, if the attempt fails. */
  async #attempt(gateway: Gateway, planned, write: RecordWrite): Promise<unknown> {
    const { world } = this;
    const { id, level, number, action, user = 'a WRITER' } = write;
    const timeoutMs = world.options.requestMs;
    const line = { process: this.#process, op: 'write', key: id, value: number } as const;
    const operation = world.history.begin({ ...line, level, timeoutMs, gateway: gateway.name });
    const hasSession = sessionLevels.includes(level as LevelName);
    const options = { level, timeoutMs, session: hasSession ? this.#session : undefined };
    const name = `write ${number}: ${action} of ${id} by ${user} at ${level} through ${gateway.name}`;
    const startMs = world.schedule.nowMs;
    world.note(name);
    try {
      const call = { caller: callerOf(this.user), options };
      const { entry, receipt, session } = await gateway.ask(() =>
        gateway.guardedStore.write(call, planned),
      );
      const text = entry.live[0]?.value;
      const shown = text ? JSON.parse(text) : undefined;
      const result = { status: 'ok', end: world.history.tick() };
      Object.assign(operation, result);
      Object.assign(write, result, { shown, code: undefined, receiptLevel: receipt.level });
      write.isAnyLevel &&= this.#run.hasGeneratedIds;
      if (shown) this.#run.views.push({ id, post: shown });
      if (hasSession) this.#session = session;
      if (hasSession && shown?.authorId === this.user) this.#inSession.add(id);
      world.note(`${name}: ok at ${receipt.level} ${text}`);
      return undefined;
    } catch (error) {
      world.note(`${name}: ${String(error)}`);
      operation.code = error.code;
      return error;
    } finally {
      operation.tookMs = world.schedule.nowMs - startMs;
    }
  }

  #codeOf(error: unknown): string {
    if (error instanceof GatewayKilled) return 'GATEWAY_GONE';
    const code = error instanceof StoreError ? error.code : undefined;
    if (!code || ![...expectedCodes, ...refusals].includes(code))
      this.world.problems.push(`a write failed in a way that no fault explains: ${String(error)}`);
    return code ?? 'INTERNAL';
  }
}
