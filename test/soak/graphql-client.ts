import { Agent, request } from 'node:http';
import type { LevelName } from '../../src/data/metadata/levels.ts';

/** A GraphQL error, with the code and outcome from its `extensions`. */
export class RequestRejected extends Error {
  readonly code: string;
  readonly outcome: 'NONE' | 'UNKNOWN';
  readonly extensions: object;

  constructor(message: string, extensions: { code?: string; outcome?: 'NONE' | 'UNKNOWN' }) {
    super(message);
    this.code = extensions.code ?? 'NO_CODE';
    this.outcome = extensions.outcome ?? 'UNKNOWN';
    this.extensions = extensions;
  }
}

/** The connection was refused, so nothing was sent. */
export class GatewayDown extends Error {}

/** The connection closed before the response, usually because the gateway was killed. */
export class ConnectionLost extends Error {}

/** No response arrived, long after the request's timeout. */
export class NoResponse extends Error {}

/** One key's state in a response. */
export interface KeyResult {
  readonly session: string;
  readonly context: string;
  /** Live versions, newest first. */
  readonly values: readonly number[];
  readonly applied: boolean | undefined;
  /** True if the result came from the gateway's cache. */
  readonly isValidated: boolean;
}

/** Variables of one request. */
export interface RequestVariables {
  readonly keyspace: string;
  readonly key: string;
  readonly level?: LevelName;
  readonly session?: string | undefined;
  readonly context?: string | undefined;
  readonly value?: number;
  readonly expect?: { readonly absent: true } | { readonly value: number };
  readonly idempotencyKey?: string | undefined;
}

export type Field = 'get' | 'getMany' | 'put' | 'delete' | 'compareAndSet';

const current = 'current { context siblings { value deleted } }';
const selection = `session entry { ${current} }`;

const documents: Readonly<Record<Field, string>> = {
  get: `query Get($keyspace: String!, $key: String!, $level: ConsistencyLevel, $session: SessionToken) {
    answer: get(keyspace: $keyspace, key: $key, consistency: $level, session: $session) { ${selection} }
  }`,
  getMany: `query GetMany($keyspace: String!, $key: String!, $level: ConsistencyLevel, $session: SessionToken) {
    answer: getMany(keyspace: $keyspace, keys: [$key], consistency: $level, session: $session) { session receipt { validated } entries { ${current} } }
  }`,
  put: `mutation Put($keyspace: String!, $key: String!, $value: JSON!, $context: CausalContext, $level: ConsistencyLevel, $session: SessionToken, $idempotencyKey: String) {
    answer: put(keyspace: $keyspace, key: $key, value: $value, context: $context, consistency: $level, session: $session, idempotencyKey: $idempotencyKey) { ${selection} }
  }`,
  delete: `mutation Delete($keyspace: String!, $key: String!, $context: CausalContext, $level: ConsistencyLevel, $session: SessionToken, $idempotencyKey: String) {
    answer: delete(keyspace: $keyspace, key: $key, context: $context, consistency: $level, session: $session, idempotencyKey: $idempotencyKey) { ${selection} }
  }`,
  compareAndSet: `mutation Set($keyspace: String!, $key: String!, $expect: Expectation!, $value: JSON, $session: SessionToken, $idempotencyKey: String) {
    answer: compareAndSet(keyspace: $keyspace, key: $key, expect: $expect, value: $value, session: $session, idempotencyKey: $idempotencyKey) { applied ${selection} }
  }`,
};

interface RawEntry {
  readonly current: {
    readonly context: string;
    readonly siblings: readonly { readonly value: unknown; readonly deleted: boolean }[];
  };
}

type RawAnswer = {
  readonly session: string;
  readonly applied?: boolean;
  readonly receipt?: { readonly validated: boolean | null };
} & ({ readonly entry: RawEntry } | { readonly entries: readonly [RawEntry] });

interface GraphQLResult {
  readonly data?: Readonly<Record<string, unknown>> | null;
  readonly errors?: readonly {
    readonly message: string;
    readonly extensions?: { readonly code?: string; readonly outcome?: 'NONE' | 'UNKNOWN' };
  }[];
}

/** Client timeout. Longer than any request may take. */
const timeoutMs = 12_000;

/** A GraphQL client over keep-alive HTTP connections. */
export class GraphQLClient {
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 256 });

  /** Rejects with Refused, GatewayDown, CutOff or NoAnswer. */
  async ask(port: number, field: Field, args: RequestVariables): Promise<KeyResult> {
    const data = await this.run(port, documents[field], args);
    const answer = data['answer'] as RawAnswer;
    const { session, applied, receipt } = answer;
    const { context, siblings } = ('entry' in answer ? answer.entry : answer.entries[0]).current;
    const values = siblings.flatMap(({ value, deleted }) => (deleted ? [] : [Number(value)]));
    return { session, context, values, applied, isValidated: receipt?.validated === true };
  }

  async run(
    port: number,
    query: string,
    variables: object,
    apiKey?: string,
  ): Promise<Readonly<Record<string, unknown>>> {
    const result = await this.respond(port, query, variables, apiKey);
    const [error] = result.errors ?? [];
    if (error) throw new RequestRejected(error.message, error.extensions ?? {});
    if (!result.data)
      throw new RequestRejected(`a response without data: ${JSON.stringify(result)}`, {});
    return result.data;
  }

  /** Like `run`, but returns the errors of a response together with its data. */
  async respond(
    port: number,
    query: string,
    variables: object,
    apiKey?: string,
  ): Promise<GraphQLResult> {
    const { status, body } = await this.#post(port, JSON.stringify({ query, variables }), apiKey);
    return parse(status, body);
  }

  close(): void {
    this.#agent.destroy();
  }

  #post(port: number, payload: string, apiKey?: string): Promise<{ status: number; body: string }> {
    return new Promise((resolve, reject) => {
      const outgoing = request(
        {
          host: '127.0.0.1',
          port,
          path: '/graphql',
          method: 'POST',
          agent: this.#agent,
          headers: {
            'content-type': 'application/json',
            accept: 'application/json',
            'content-length': Buffer.byteLength(payload),
            ...(apiKey && { authorization: `Bearer ${apiKey}` }),
          },
        },
        (incoming) => {
          const chunks: Buffer[] = [];
          incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
          incoming.on('error', (error) => fail(new ConnectionLost(error.message)));
          incoming.on('aborted', () => fail(new ConnectionLost('the answer was cut off')));
          incoming.on('end', () => {
            clearTimeout(timer);
            resolve({ status: incoming.statusCode ?? 0, body: Buffer.concat(chunks).toString() });
          });
        },
      );
      const fail = (error: Error): void => {
        clearTimeout(timer);
        reject(error);
      };
      const timer = setTimeout(() => {
        fail(new NoResponse(`no answer within ${timeoutMs} ms`));
        outgoing.destroy();
      }, timeoutMs);
      outgoing.on('error', (error: NodeJS.ErrnoException) => {
        const { code, message } = error;
        fail(code === 'ECONNREFUSED' ? new GatewayDown(message) : new ConnectionLost(message));
      });
      outgoing.end(payload);
    });
  }
}

function parse(status: number, body: string): GraphQLResult {
  try {
    return JSON.parse(body) as GraphQLResult;
  } catch {
    throw new RequestRejected(
      `a response that is not JSON: HTTP ${status} ${body.slice(0, 200)}`,
      {},
    );
  }
}
