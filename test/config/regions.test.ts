import { expect, test } from '@jest/globals';
import { checkConfig, withEnvironment } from '../../src/base/config/config.ts';

const replica = (id, region) => ({ id, region, url: `postgres://u:p@${id}.example/db` });
const replicas = [replica('a', 'eu'), replica('b', 'eu'), replica('c', 'us')];
const check = (settings, env = {}) =>
  checkConfig(withEnvironment({ replicas, signingKeys: ['k'.repeat(32)], ...settings }, env), 'q');
const keyspace = (settings) => ({ keyspaces: [{ tenant: 't', name: 'k', ...settings }] });
const eu = { region: 'eu', copies: 2 };

test('QUORATE_REGION and QUORATE_ZONE override the file', () => {
  const settings = {
    region: 'eu',
    ...keyspace({ regions: [eu], defaultReadLevel: 'LOCAL_QUORUM' }),
  };
  const config = check(settings, { QUORATE_REGION: 'us', QUORATE_ZONE: 'z' });
  expect(config).toMatchObject({ region: 'us', zone: 'z', keyspaces: [{ regions: [eu] }] });
});

test.each([
  [{ replicas: [...replicas, replica('d')] }, 'because other replicas have a region'],
  [{ region: 'ap' }, 'must be the region of a replica (eu, us); got "ap"'],
  [{ region: 'eu', replicas: [replica('a')] }, 'requires a region on every replica'],
  [keyspace({ regions: [{ region: 'us', copies: 2 }] }), 'must be at most 1'],
  [keyspace({ regions: [eu, eu] }), 'is listed twice'],
  [keyspace({ regions: [eu], replicationFactor: 3 }), 'must be omitted or 2'],
  [keyspace({ leaderRegion: 'eu' }), 'requires replication LEADER'],
  [keyspace({ regions: [eu], replication: 'LEADER', leaderRegion: 'us' }), "keyspace's regions"],
])('refuses %j', (settings, message) => {
  expect(() => check(settings)).toThrow(message);
});
