/** Orders of events in which a MERGE document is edited on a replica that missed the edit before. */
import type { Client } from '../client.ts';
import { perform } from '../workloads/lone-writer.ts';
import { change } from '../workloads/merging.ts';
import type { Script, Stage } from './stage.ts';

const [keyspace, key] = ['lists', 'k1'];

const clientOn = (stage: Stage, gateway: string) =>
  stage.client(gateway, { keyspace, read: 'QUORUM', write: 'QUORUM' });

/** Makes three edits. A is down during the second, and makes the third. */
async function editPastMissedEdit(
  stage: Stage,
  [first, second, third]: readonly ((client: Client) => Promise<unknown>)[],
) {
  const a = stage.server(stage.replicasOf(keyspace, key)[0]);
  const [client, other] = [clientOn(stage, 'g1'), clientOn(stage, 'g2')];
  await first(client);
  await stage.settle();
  stage.hold({ call: 'putHint' });
  a.crash();
  await second(other);
  await stage.settle();
  stage.hold({ from: 'g2' });
  a.recover();
  await client.insist(() => client.read('another key', 'ALL'));
  await third(client);
}

/** A's total of votes still includes the one that was reset. Only the reset can say so. */
export const voteAfterMissedReset: Script = (stage) => {
  const vote = (client: Client) =>
    change(client, { key, does: 'vote' }, { kind: 'increment', path: '/votes' });
  const reset = (client: Client) =>
    change(client, { key, does: 'reset' }, { kind: 'unset', path: '/votes' });
  return editPastMissedEdit(stage, [vote, reset, vote]);
};

/** A `set` must also replace the element that its writer added before, although A does not have it. */
export const setAfterMissedAdd: Script = async (stage) => {
  const document = { key, expected: null };
  const edit = (kind: 'add' | 'set', value: string) => (client: Client) =>
    perform(client, client.gateway().store, document, {
      kind: 'update',
      edits: [{ kind, path: '/list', value }],
      hasKey: false,
    });
  await editPastMissedEdit(stage, [edit('add', '"a"'), edit('add', '"b"'), edit('set', '["c"]')]);
  // A put first compares the document with what its writer saved.
  const client = clientOn(stage, 'g1');
  await perform(client, client.gateway().store, document, { kind: 'rearrange', choices: [0] });
};
