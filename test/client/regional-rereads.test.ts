import { ApolloClient, ApolloLink, InMemoryCache } from '@apollo/client';
import { expect, test } from '@jest/globals';
import { of } from 'rxjs';
import type { User } from '../../packages/client/src/identity/identity.ts';
import { entryQuery } from '../../packages/client/src/keys/documents.ts';
import { KeySource } from '../../packages/client/src/keys/key-source.ts';
import { Transport } from '../../packages/client/src/sync/transport.ts';

const readMajority = (transport, keyspace, keys) =>
  new KeySource(transport, undefined).readQuorum(keyspace, keys);

/** Returns a transport whose link responds like a gateway in a region that is cut off. */
function cutOff(defaultLevel: string) {
  const levels: string[] = [];
  const link = new ApolloLink(({ variables }) => {
    const level = variables['consistency'] ?? defaultLevel;
    levels.push(level);
    if (level === 'QUORUM')
      return of({ errors: [{ message: 'Timed out.', extensions: { code: 'READ_TIMEOUT' } }] });
    return of({ data: { get: { receipt: { level } }, getMany: { entries: [{ key: 'a' }] } } });
  });
  const client = new ApolloClient({ link, cache: new InMemoryCache() });
  return { levels, transport: new Transport(client, {} as User) };
}

test('a reread uses LOCAL_QUORUM once a hook has named it', async () => {
  const { levels, transport } = cutOff('QUORUM');
  await transport.request(entryQuery, { keyspace: 'k', key: 'a', consistency: 'LOCAL_QUORUM' });
  expect(await readMajority(transport, 'k', ['a'])).toEqual([{ key: 'a' }]);
  expect(levels).toEqual(['LOCAL_QUORUM', 'LOCAL_QUORUM']);
});

test('a failed reread switches to LOCAL_QUORUM only if that is the default level', async () => {
  expect(await readMajority(cutOff('LOCAL_QUORUM').transport, 'k', ['a'])).toHaveLength(1);
  await expect(readMajority(cutOff('QUORUM').transport, 'k', ['a'])).rejects.toThrow('Timed out.');
});
