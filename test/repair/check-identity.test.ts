import { describe, expect, test } from '@jest/globals';
import type { ReplicaIdentity, Observation } from '../../src/replication/replica/identity.ts';
import { WrongDatabaseError } from '../../src/replication/replica/wrong-database.ts';
import {
  classifyPause,
  rejectWrongDatabase,
  findDataLoss,
} from '../../src/replication/repair/identity/check-identity.ts';

const location = { server: '7001/16384', timeline: 1 };
const member: ReplicaIdentity = {
  incarnation: 'one',
  clockOffsetMs: 0,
  status: 'admitted',
  statusAgeMs: 0,
  cause: '',
  cluster: 'cluster',
  name: 'r1',
  heartbeat: 5,
  nextXid: 100n,
  paused: undefined,
  isRenumbered: false,
  boot: 'boot 1',
  location,
  recordedLocation: location,
};
const sighting: Observation = {
  ...location,
  replica: 'r1',
  incarnation: 'one',
  heartbeat: 5,
  xid: 99n,
};

describe('data loss detection', () => {
  test('finds nothing if the location and the progress match the observation', () => {
    expect(findDataLoss(member, undefined)).toBeUndefined();
    expect(findDataLoss(member, sighting)).toBeUndefined();
    // An observation of an earlier incarnation does not apply to a later one.
    expect(
      findDataLoss({ ...member, heartbeat: 6 }, { ...sighting, incarnation: 'zero' }),
    ).toBeUndefined();
    // Fields that the database role cannot read are not compared.
    expect(
      findDataLoss({ ...member, location: { server: '', timeline: 0 } }, sighting),
    ).toBeUndefined();
  });

  test.each([
    ['different Postgres server', { location: { server: '7002/16384', timeline: 1 } }, sighting],
    ['different timeline', { location: { ...location, timeline: 2 } }, sighting],
    ['heartbeat counter went backwards', { heartbeat: 4 }, sighting],
    ['has diverged', {}, { ...sighting, incarnation: 'other' }],
    ['lost acknowledged transactions', {}, { ...sighting, xid: 100n }],
    ['lost acknowledged transactions', { lacksWrites: true }, undefined],
    ['different Postgres server', {}, { ...sighting, server: '7000/1' }],
  ])('detects: %s', (why, found, seen) => {
    expect(findDataLoss({ ...member, ...found }, seen)).toContain(why);
  });
});

describe('a pause marker', () => {
  const paused = { ...member, paused: 'one' };
  const elsewhere = { location: { server: '7002/16384', timeline: 1 } };

  test.each([
    ['absent if the database was never paused', undefined, member, sighting],
    ['over if the copy lacks later writes', 'over', { ...paused, lacksWrites: true }, sighting],
    ['paused if the database has not moved', 'paused', paused, sighting],
    ['moved if the database is on another server', 'moved', { ...paused, ...elsewhere }, sighting],
    [
      'moved if the server is unknown but transaction ids have restarted',
      'moved',
      { ...paused, location: { server: '', timeline: 0 }, nextXid: 50n, isRenumbered: true },
      sighting,
    ],
    ['obsolete after a resume', 'over', { ...paused, incarnation: 'two' }, sighting],
    [
      'obsolete if the database was observed in a later state',
      'over',
      { ...paused, ...elsewhere },
      { ...sighting, incarnation: 'two', heartbeat: 6 },
    ],
    [
      'obsolete if the database was not voting',
      'over',
      { ...paused, status: 'repairing' as const },
      sighting,
    ],
  ])('is %s', (_, judgement, found, seen) => {
    expect(classifyPause(found, seen)).toBe(judgement);
  });
});

describe('the wrong-database check', () => {
  const other: ReplicaIdentity = { ...member, incarnation: 'two', name: 'r2', boot: 'boot 2' };
  const others = [{ id: 'r2', identity: other }];
  const refuse = (identity: ReplicaIdentity, cluster?: string) => () =>
    rejectWrongDatabase({ id: 'r1', identity }, others, cluster);

  test('accepts an empty database, or a member under its own id', () => {
    expect(refuse(member)).not.toThrow();
    expect(refuse(member, 'cluster')).not.toThrow();
    const empty = { ...member, status: 'new', cluster: undefined, name: undefined } as const;
    expect(refuse(empty, 'cluster')).not.toThrow();
  });

  test.each([
    ['belongs to a different cluster', { ...member, cluster: 'foreign' }, undefined],
    ['belongs to a different cluster', { ...member, cluster: 'foreign' }, 'cluster'],
    ['whether two URLs were swapped', { ...member, name: 'r3' }, 'cluster'],
    ['are the same database', other, 'cluster'],
    ['is a copy', { ...other, boot: 'boot 3' }, 'cluster'],
  ])('rejects with an actionable message: %s', (sentence, found, cluster) => {
    expect(refuse(found, cluster)).toThrow(WrongDatabaseError);
    expect(refuse(found, cluster)).toThrow(sentence);
  });

  test('accepts the id that the database has recorded when two URLs point to it', () => {
    const twins = [{ id: 'r2', identity: member }];
    expect(() =>
      rejectWrongDatabase({ id: 'r1', identity: member }, twins, 'cluster'),
    ).not.toThrow();
  });
});
