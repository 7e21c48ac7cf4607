import type { Flags } from '../args.ts';
import { getGatewayAddress } from '../client/action.ts';
import { newField, RejectedError } from '../client/graphql-client.ts';
import {
  mayHaveApplied,
  UnknownOutcomeError,
  withRetries,
  type RetryOptions,
} from '../client/retry.ts';
import type { CliContext } from '../context.ts';
import {
  createDataClient,
  keyResultFields,
  type DataClient,
  type EntryData,
  type KeyResult,
} from './data-client.ts';
import { keyLabel, formatTime } from './entry-format.ts';
import { getQuery } from './get.ts';

const argumentTypes = {
  keyspace: 'String!',
  key: 'String!',
  value: 'JSON!',
  context: 'CausalContext',
  expect: 'Expectation!',
  overwrite: 'Boolean',
  ttlSeconds: 'Int',
  keepExpiry: 'Boolean',
  consistency: 'ConsistencyLevel',
  session: 'SessionToken',
  idempotencyKey: 'String',
} as const;

const resultFields = {
  put: `writeId ${newField('overwritten')}`,
  delete: `writeId ${newField('overwritten')}`,
  compareAndSet: 'applied writeId',
} as const;

const unknownOutcomeAdvice = 'Read the key before running the command again.';

/** Errors that an idempotent write returns if no majority is available. Nothing was written. */
const noMajorityCodes = new Set(['QUORUM_UNAVAILABLE', 'READ_TIMEOUT']);

type Mutation = keyof typeof resultFields;
export type WriteArguments = Partial<Record<keyof typeof argumentTypes, unknown>>;

export interface WrittenKey extends KeyResult {
  readonly writeId: string | null;
  /** False if an expectation failed or the gateway reported CONFLICT; `entry` is then the current state. */
  readonly applied?: boolean;
  readonly overwritten?: number;
}

/** Reads and writes one key for `put`, `delete` and `cas`. Writes have an idempotency key and are retried. */
export class KeyWriter {
  readonly client: DataClient;
  readonly #keyRef: { readonly keyspace: string; readonly key: string };
  readonly #ctx: CliContext;
  readonly #retryOptions: RetryOptions;

  constructor(keyRef: { keyspace: string; key: string }, flags: Flags, ctx: CliContext) {
    const { clock, random } = ctx;
    this.client = createDataClient(flags, ctx);
    this.#keyRef = keyRef;
    this.#ctx = ctx;
    this.#retryOptions = { clock, random, timeoutMs: getGatewayAddress(flags, ctx).timeoutMs };
  }

  /** Runs a query that prepares the write, with retries. */
  prepare<T>(query: () => Promise<T>): Promise<T> {
    return withRetries(query, this.#retryOptions);
  }

  /** Reads the key once. `consistency` overrides the level of the command line. */
  async read(consistency?: string): Promise<KeyResult> {
    const variables = {
      ...this.#keyRef,
      ...this.client.commonVariables(),
      ...(consistency && { consistency }),
    };
    return (await this.client.request<{ get: KeyResult }>(getQuery, variables)).get;
  }

  /** Reads the key only to print a warning, so errors are ignored. */
  async peek(): Promise<EntryData | undefined> {
    return (await this.read().catch(() => undefined))?.entry;
  }

  /**
   * Sends a write with an idempotency key, so that it is applied at most once.
   *
   * Idempotency keys need a majority. Pass `isApplied` if the level needs only one replica: without a majority, the
   * write is then sent once with no key. If that response is lost, `isApplied` decides from a fresh read whether the
   * write succeeded.
   */
  async write(
    mutation: Mutation,
    args: WriteArguments,
    isApplied?: (entry: EntryData) => boolean,
  ): Promise<WrittenKey> {
    const idempotencyKey = this.#ctx.random.uuid();
    const attempt = async (isUncertain: boolean): Promise<WrittenKey> => {
      try {
        return await this.#send(mutation, { ...args, idempotencyKey });
      } catch (error) {
        if (!(error instanceof RejectedError) || error.mayHaveApplied) throw error;
        if (error.code === 'CONFLICT')
          return { ...(await this.read('LINEARIZABLE')), writeId: null, applied: false };
        if (!isApplied || isUncertain || !noMajorityCodes.has(error.code ?? '')) throw error;
        return this.#sendOnce(mutation, args, isApplied);
      }
    };
    const result = await withRetries(attempt, {
      ...this.#retryOptions,
      advice: unknownOutcomeAdvice,
    });
    this.client.saveSession(result.session);
    return result;
  }

  reportDroppedExpiry(before: EntryData | undefined, { current }: EntryData): void {
    const versions = [before?.current, ...(before?.current.siblings ?? [])];
    const [expiresAt] = versions.flatMap((version) => version?.expiresAt ?? []);
    if (expiresAt === undefined || !current.exists || current.inConflict) return;
    if (current.expiresAt !== null) return;
    this.#ctx.printErr(
      `${keyLabel(this.#keyRef)} was due to expire at ${formatTime(expiresAt)}; the new value does not expire. Use --keep-expiry to keep a key's expiry.\n`,
    );
  }

  async #sendOnce(
    mutation: Mutation,
    args: WriteArguments,
    isApplied: (entry: EntryData) => boolean,
  ): Promise<WrittenKey> {
    try {
      return await this.#send(mutation, args);
    } catch (error) {
      if (!mayHaveApplied(error)) throw error;
      const observed = await this.prepare(() => this.read()).catch(() => undefined);
      if (observed && isApplied(observed.entry)) return { writeId: null, ...observed };
      throw new UnknownOutcomeError(error, unknownOutcomeAdvice);
    }
  }

  /** Sends only the arguments that are set, so that older gateways accept the document. */
  async #send(mutation: Mutation, args: WriteArguments): Promise<WrittenKey> {
    const { consistency, session } = this.client.commonVariables();
    const level = mutation === 'compareAndSet' ? {} : { consistency };
    const variables: WriteArguments = { ...this.#keyRef, ...level, session, ...args };
    const used = Object.entries(argumentTypes).filter(
      ([name]) => variables[name as keyof WriteArguments] !== undefined,
    );
    const declared = used.map(([name, type]) => `$${name}: ${type}`).join(', ');
    const passed = used.map(([name]) => `${name}: $${name}`).join(', ');
    const query = `mutation (${declared}) { ${mutation}(${passed}) { ${resultFields[mutation]} ${keyResultFields} } }`;
    return (await this.client.request<Record<Mutation, WrittenKey>>(query, variables))[mutation];
  }
}
