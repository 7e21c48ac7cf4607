import type { Options } from '../comparison/options.ts';
import { compare, type Case } from '../comparison/rounds.ts';
import { listRows } from '../harness/operations.ts';
import { startGateway } from '../rules/application.ts';
import { createBoards, request } from './boards.ts';

/** Compares a typed get with the generic one. */
export async function compareRequests(options: Options): Promise<void> {
  await using running = new AsyncDisposableStack();
  const gateway = running.adopt(await startGateway(options), (item) => item.stop());
  await createBoards(gateway);
  const getCase = (name: string, query: string, baseline?: string): Case => {
    const get = request(query, { pair: '"key":"([^"]+)".-"title":"([^"]+)"' });
    const server = { ...gateway, operations: { get } };
    return { name, operation: 'get', running: server, keys: listRows, baseline, hasOwnCode: true };
  };
  const gets = [
    getCase(
      'get, generic',
      'query ($k: String!) { get(keyspace: "Task", key: $k, consistency: QUORUM) { entry { key current { value } } } }',
    ),
    getCase(
      'get, typed',
      'query ($k: ID!) { task(id: $k, consistency: QUORUM) { key: id title boardId assigneeId } }',
      'get, generic',
    ),
  ];
  await compare(gets, options);
}
