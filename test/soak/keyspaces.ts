import { administer } from '../simulation/workloads/indexes/driver.ts';
import { pause } from './client.ts';
import { toFailure } from './index-driver.ts';
import type { Endpoints } from './recovery.ts';

export function createKeyspace(endpoints: Endpoints, input: object): Promise<void> {
  const document =
    'mutation ($input: CreateKeyspaceInput!) { createKeyspace(input: $input) { name } }';
  return create(endpoints, document, { input });
}

export function createIndex(endpoints: Endpoints, keyspace: string, input: object): Promise<void> {
  const document =
    'mutation ($keyspace: String!, $input: IndexInput!) { createIndex(keyspace: $keyspace, input: $input) { name } }';
  return create(endpoints, document, { keyspace, input });
}

/** Retries, because a request can time out on a busy machine. Every gateway must be running. */
function create({ gateways, http }: Endpoints, document: string, input: object): Promise<void> {
  return administer({ sleep: pause }, () =>
    http.run(gateways[0]!.port, document, input).catch(toFailure),
  );
}
