import { pinRequest, RequestError, type GraphqlResponse } from '../api/client.ts';
import {
  RowsByKeyDocument,
  TypedDocumentString,
  type ConsistencyLevel,
  type RowsFragment,
} from '../api/operations.generated.ts';

/** An operation of a tenant's typed API. It also takes `$consistency`. */
export interface Operation {
  readonly text: string;
  readonly variables: Readonly<Record<string, string>>;
}

/** The operations that list, count and follow the records that match one filter. */
export interface ModelOperations {
  /** It also takes `$first` and `$after`. */
  readonly page: Operation;
  readonly total: Operation;
  readonly changes: Operation;
}

export function documentOf<Data>({ text }: Operation) {
  return new TypedDocumentString<Data, Readonly<Record<string, unknown>>>(text);
}

interface IdPage {
  readonly list: {
    readonly nodes: readonly ({ readonly id: string } | null)[];
    readonly pageInfo: { readonly hasNextPage: boolean; readonly endCursor: string | null };
  };
}

interface PageRequest {
  readonly first: number;
  readonly after: string | undefined;
  readonly consistency: ConsistencyLevel;
}

/** A value can be 1 MiB, and a response is limited to 16 MiB. */
const batchSize = 10;

/**
 * Finds a page of IDs with the typed API, and then reads those keys. The grid needs the stored text and the versions of
 * a record, which the typed API does not return.
 */
export async function readModelPage(keyspace: string, operation: Operation, page: PageRequest) {
  const send = pinRequest();
  const { keys, next } = await send(documentOf<IdPage>(operation), {
    ...operation.variables,
    ...page,
  }).then(
    (data) => keysOf(data, []),
    (error: unknown) => {
      const { data, errors = [] } = (error instanceof RequestError && error.response) || {};
      if (!data || errors.some(({ extensions }) => extensions?.code !== 'INVALID_RECORD'))
        throw error;
      return keysOf(data as IdPage, errors);
    },
  );
  const batches = Array.from({ length: Math.ceil(keys.length / batchSize) }, (_, at) =>
    send(RowsByKeyDocument, {
      keyspace,
      keys: keys.slice(at * batchSize, (at + 1) * batchSize),
      consistency: page.consistency,
    }),
  );
  const rows: RowsFragment['nodes'] = (await Promise.all(batches)).flatMap(
    ({ getMany }) => getMany.entries,
  );
  return { nodes: rows.filter(({ current }) => current.exists), next };
}

/** A record that does not fit its model is null, and its error has its key. It stays listed, so that it can be fixed. */
function keysOf({ list }: IdPage, errors: NonNullable<GraphqlResponse<unknown>['errors']>) {
  const misfitAt = (position: number) =>
    errors.find(({ path }) => path?.at(-1) === position)?.extensions?.key;
  const { hasNextPage, endCursor } = list.pageInfo;
  return {
    keys: list.nodes.flatMap((node, position) => node?.id ?? misfitAt(position) ?? []),
    next: hasNextPage && endCursor !== null ? endCursor : undefined,
  };
}

/** Reports whether a query examines too many records. Unlike after a rate limit, repeating it is only more load. */
export function isScanLimit(error: RequestError | undefined): boolean {
  return error?.code === 'LIMIT_EXCEEDED' && error.details['keyspace'] !== undefined;
}
