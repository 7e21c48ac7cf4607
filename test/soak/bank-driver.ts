import type { Resolution } from '../../src/replication/coordinator/unknown-outcome/resolve.ts';
import type { Random } from '../../src/base/runtime/random.ts';
import type { KeyRef, TransactionWrite, WriteRef } from '../../src/data/service/store.ts';
import { Failure } from '../simulation/workloads/indexes/driver.ts';
import {
  nameOf,
  sample,
  Uncertain,
  type Driver,
  type Response,
} from '../simulation/workloads/transactions/driver.ts';
import { pause, type RoundContext } from './client.ts';
import type { GatewayProcess } from './gateways.ts';
import { GatewayDown, RequestRejected } from './graphql-client.ts';
import { toFailure } from './index-driver.ts';

const selection = 'session entries { keyspace key current { value context } }';

const documents = {
  snapshot: `query ($keys: [KeyInput!]!) { result: snapshot(keys: $keys) { ${selection} } }`,
  hold: `query ($keys: [KeyInput!]!) { result: snapshot(keys: $keys, hold: true) { ticket ${selection} } }`,
  transact: `mutation ($checks: [TransactionCheck!], $writes: [TransactionWrite!], $idempotencyKey: String, $ticket: String) {
    result: transact(checks: $checks, writes: $writes, idempotencyKey: $idempotencyKey, ticket: $ticket) { applied failed { keyspace key } ${selection} }
  }`,
  resolveWrite: `mutation ($keyspace: String!, $key: String!, $writeId: ID!) {
    result: resolveWrite(keyspace: $keyspace, key: $key, writeId: $writeId)
  }`,
};

interface Payload {
  readonly session: string;
  readonly entries: readonly (KeyRef & { current: { value: unknown; context: string } })[];
  readonly ticket?: string;
  readonly applied: boolean;
  readonly failed: readonly KeyRef[];
}

/** Sends the bank's requests to the gateway processes. */
export class BankDriver implements Driver {
  /** While set, requests go only to this gateway, and wait if it is down. */
  pinned: GatewayProcess | undefined;
  readonly #arena: RoundContext;
  readonly #random: Random;

  constructor(arena: RoundContext, random: Random) {
    this.#arena = arena;
    this.#random = random;
  }

  snapshot: Driver['snapshot'] = async (keys) => {
    const result = await this.send<Payload>(documents.snapshot, { keys });
    return result instanceof Failure ? result : toResponse(result);
  };

  hold: Driver['hold'] = async (keys) => {
    const result = await this.send<Payload>(documents.hold, { keys });
    return result instanceof Failure ? result : { ...toResponse(result), ticket: result.ticket };
  };

  transact: Driver['transact'] = async (args) => {
    const input = { ...args, writes: args.writes.map(toInput) };
    const result = await this.send<Payload>(documents.transact, input);
    return result instanceof Failure ? result : { ...result, ...toResponse(result) };
  };

  resolveWrite: Driver['resolveWrite'] = (write) =>
    this.send<Resolution>(documents.resolveWrite, write);

  tick = (): number => this.#arena.history.tick();
  sleep = pause;
  admit = (): boolean => true;
  newId = (): number => this.#arena.newValue();
  report = (problem: string): void => void this.#arena.problems.push(problem);

  /** Returns the field that the document names `result`. */
  async send<T>(document: string, input: object): Promise<T | Failure> {
    const { gateways, http } = this.#arena;
    for (;;) {
      const { port } = this.pinned ?? sample(this.#random, gateways, 1)[0]!;
      try {
        return (await http.run(port, document, input))['result'] as T;
      } catch (error) {
        if (!(error instanceof GatewayDown)) return toUncertain(error) ?? toFailure(error);
        await pause(5);
      }
    }
  }
}

function toResponse({ entries, session }: Payload): Response {
  return { entries: Object.fromEntries(entries.map((e) => [nameOf(e), e.current])), session };
}

/** The bank's updates are all increments. */
function toInput(write: TransactionWrite): object {
  const { keyspace, key } = write;
  if (write.kind === 'delete') return { delete: { keyspace, key } };
  if (write.kind === 'put') return { put: { keyspace, key, value: JSON.parse(write.value) } };
  const changes = write.changes.map(({ path, value }) => ({
    increment: { path, by: Number(value) },
  }));
  return { update: { keyspace, key, changes } };
}

function toUncertain(error: unknown): Uncertain | undefined {
  if (!(error instanceof RequestRejected) || error.code !== 'WRITE_UNCERTAIN') return undefined;
  const { keyspace, key, writeId } = error.extensions as WriteRef;
  return new Uncertain(error.message, { keyspace, key, writeId });
}
