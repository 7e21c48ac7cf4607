import { expect, test } from '@jest/globals';
import { GraphQLError } from 'graphql';
import { publicError, withMutationOutcome } from '../../src/api/graphql/mask-errors.ts';
import { StoreError } from '../../src/base/errors.ts';
import { pushInterrupted } from '../../src/data/schemas/pushes/push-errors.ts';
import { withRecoveryAdvice } from '../../src/data/topology/no-majority.ts';
import { overloaded, quorumUnavailable } from '../../src/replication/coordinator/errors.ts';
import { redactError } from '../../src/security/access/redact.ts';

const subject = { verb: 'read', keyspace: 'a' };
const noQuorum = quorumUnavailable(subject, { required: 2, alive: 0, perReplica: [{}, {}] });
const down = ['r1', 'r2'].map((id) => ({ id, state: 'DOWN' }));
const forUser = (error) => redactError(error, (writeId) => writeId);
const sent = (error, path = ['put']) =>
  withMutationOutcome(publicError(new GraphQLError('', { originalError: error, path }), {}));

const needs = 'Cannot complete the mutation, which needs keyspace "a": ';

test.each([
  ['a read', sent(noQuorum), `${needs}not enough`],
  ['a read, after another sentence', sent(pushInterrupted(noQuorum)), `. ${needs}not enough`],
  ['a read, before advice', sent(withRecoveryAdvice(noQuorum, down)), `${needs}not enough`],
  ["a user's read", sent(forUser(overloaded(subject))), `${needs}the tenant`],
  ['a slow read', sent(new StoreError('READ_TIMEOUT', 'Slow.')), 'the mutation. Slow.'],
  ['a write', sent(overloaded({ ...subject, verb: 'write' })), 'Cannot write to keyspace "a"'],
  ['its result', sent(noQuorum, ['put', 'entry']), 'be read. Cannot read from keyspace "a"'],
])('a mutation that fails in %s says what has failed', (_, error, text) => {
  expect(error.message).toContain(text);
});

test('only the message changes, and not that of a query', () => {
  const { message, extensions } = publicError(noQuorum, {});
  expect(message).toMatch(/^Cannot read from keyspace "a"/);
  expect(sent(noQuorum)).toMatchObject({ path: ['put'], extensions });
});
