import type { Random } from '../../src/base/runtime/random.ts';
import type { Document } from '../simulation/checkers/indexes/filter.ts';
import type { Edit } from '../simulation/checkers/indexes/history.ts';
import { byKeys, byRange } from '../simulation/workloads/indexes/data.ts';
import { Failure, type Driver } from '../simulation/workloads/indexes/driver.ts';
import { pause, type RoundContext } from './client.ts';
import { ConnectionLost, GatewayDown, RequestRejected } from './graphql-client.ts';

const variables = '$keyspace: String!, $level: ConsistencyLevel, $session: SessionToken';
const args = 'keyspace: $keyspace, consistency: $level, session: $session';
const writeVariables = `${variables}, $key: String!, $idempotencyKey: String`;
const writeArgs = `${args}, key: $key, idempotencyKey: $idempotencyKey`;
const current = 'current { context siblings { value deleted } }';
const pageVariables = '$first: Int, $after: Cursor, $last: Int, $before: Cursor';
const pageArgs = 'first: $first, after: $after, last: $last, before: $before';
const connection = `session receipt { validated } nodes { key ${current} } pageInfo { hasNextPage hasPreviousPage startCursor endCursor }`;

const documents = {
  get: `query (${variables}, $key: String!) {
    result: get(${args}, key: $key) { session entry { ${current} } }
  }`,
  put: `mutation (${writeVariables}, $value: JSON!, $context: CausalContext, $overwrite: Boolean, $ttlSeconds: Int) {
    result: put(${writeArgs}, value: $value, context: $context, overwrite: $overwrite, ttlSeconds: $ttlSeconds) { session }
  }`,
  update: `mutation (${writeVariables}, $changes: [DocumentChange!]!, $ttlSeconds: Int) {
    result: update(${writeArgs}, changes: $changes, ttlSeconds: $ttlSeconds) { session }
  }`,
  delete: `mutation (${writeVariables}, $context: CausalContext) {
    result: delete(${writeArgs}, context: $context) { session }
  }`,
  getMany: `query (${variables}, $keys: [String!]!) {
    result: getMany(${args}, keys: $keys) { session receipt { validated } nodes: entries { key ${current} } }
  }`,
  range: `query (${variables}, ${pageVariables}) {
    result: range(${args}, ${pageArgs}) { ${connection} }
  }`,
  find: `query (${variables}, $index: String!, $equal: [JSON], $from: JSON, $to: JSON, $prefix: String, ${pageVariables}) {
    result: find(${args}, index: $index, equal: $equal, from: $from, to: $to, prefix: $prefix, ${pageArgs}) { ${connection} }
  }`,
};

interface Current {
  readonly context: string;
  readonly siblings: readonly { readonly value: Document; readonly deleted: boolean }[];
}

interface Connection {
  readonly session: string;
  readonly receipt: { readonly validated: boolean | null };
  readonly nodes: readonly { readonly key: string; readonly current: Current }[];
  /** A `getMany` has none. */
  readonly pageInfo?: {
    readonly hasNextPage: boolean;
    readonly hasPreviousPage: boolean;
    readonly startCursor: string;
    readonly endCursor: string;
  };
}

/** Sends the index workload's requests to the gateway processes. */
export class HttpDriver implements Driver {
  readonly #arena: RoundContext;
  readonly #random: Random;
  readonly #merges: boolean;

  constructor(arena: RoundContext, random: Random, merges: boolean) {
    this.#arena = arena;
    this.#random = random;
    this.#merges = merges;
  }

  get: Driver['get'] = async (request) => {
    type Result = { session: string; entry: { current: Current } };
    const result = await this.send<Result>(documents.get, request);
    if (result instanceof Failure) return result;
    const { session, entry } = result;
    return { session, context: entry.current.context, values: this.#valuesOf(entry.current) };
  };

  write: Driver['write'] = ({ change, ...request }) =>
    this.send(documents[change.kind], {
      ...request,
      ...(change.kind === 'put' && { value: change.document }),
      ...(change.kind === 'update' && { changes: change.edits.map(toInput) }),
    });

  find: Driver['find'] = async ({ query, page, ...request }) => {
    const input = { ...request, ...query, ...page, index: query.index.name };
    const field = query.index === byKeys ? 'getMany' : query.index === byRange ? 'range' : 'find';
    const result = await this.send<Connection>(documents[field], input);
    if (result instanceof Failure) return result;
    const { session, receipt, nodes, pageInfo } = result;
    const rows = nodes.map((node) => ({ key: node.key, values: this.#valuesOf(node.current) }));
    const response = { session, rows, next: undefined, isValidated: receipt.validated === true };
    if (!pageInfo) return { ...response, rows: rows.filter(({ values }) => values.length > 0) };
    const [hasMore, cursor] =
      'last' in page
        ? [pageInfo.hasPreviousPage, pageInfo.startCursor]
        : [pageInfo.hasNextPage, pageInfo.endCursor];
    if (hasMore && !cursor) return new Failure('UNEXPECTED', true, 'the page has no cursor');
    return hasMore ? { ...response, next: cursor } : response;
  };

  tick = (): number => this.#arena.history.tick();
  sleep = pause;
  admit = (): boolean => true;
  newId = (): number => this.#arena.newValue();
  report = (problem: string): void => void this.#arena.problems.push(problem);

  /** Returns the field that the document names `result`, from any gateway that is running. */
  async send<T>(document: string, input: object): Promise<T | Failure> {
    const { gateways, http } = this.#arena;
    for (;;) {
      const { port } = gateways[Math.floor(this.#random.next() * gateways.length)]!;
      try {
        return (await http.run(port, document, input))['result'] as T;
      } catch (error) {
        if (!(error instanceof GatewayDown)) return toFailure(error);
        await pause(1);
      }
    }
  }

  /** In a MERGE keyspace, the versions after the first are alternatives that lost. */
  #valuesOf({ siblings }: Current): readonly Document[] {
    const values = siblings.filter(({ deleted }) => !deleted).map(({ value }) => value);
    return this.#merges ? values.slice(0, 1) : values;
  }
}

function toInput({ kind, member, value }: Edit): object {
  return { [kind]: { path: `/${member}`, [kind === 'increment' ? 'by' : 'value']: value } };
}

export function toFailure(error: unknown): Failure {
  if (error instanceof RequestRejected)
    return new Failure(error.code, error.outcome === 'NONE', error.message);
  const code = error instanceof ConnectionLost ? 'CONNECTION_LOST' : 'UNEXPECTED';
  return new Failure(code, false, String(error));
}
