import { expect, test } from '@jest/globals';
import pg from 'pg';
import { toReplicaError } from '../../src/replication/replica/postgres/connection/errors.ts';

function said(code: string, message = 'no') {
  return Object.assign(new pg.DatabaseError(message, 0, 'error'), { code });
}

test.each([
  ['08P01', 'a pooler has lost its server, perhaps while it was committing'],
  ['08006', 'the connection was lost'],
  ['58030', 'a disk failed, perhaps when the commit was flushed'],
  ['53100', 'a disk was full, perhaps when the commit was flushed'],
  ['57P01', 'the session was ended'],
  ['40003', 'the statement completion is unknown'],
  ['XX000', 'an internal error'],
  ['ZZ999', 'an unknown code'],
])('%s means that a write may have been applied: %s', (code) => {
  expect(toReplicaError(said(code), true).maybeApplied).toBe(true);
  expect(toReplicaError(said(code), false).maybeApplied).toBe(false);
});

test.each(['25006', '40001', '40P01', '42501', '53300', '55P03', '57014', '57P03', '22P02'])(
  '%s proves that nothing was written',
  (code) => expect(toReplicaError(said(code), true).maybeApplied).toBe(false),
);
