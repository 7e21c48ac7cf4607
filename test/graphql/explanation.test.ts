import { expect, test } from '@jest/globals';
import { GraphQLError } from 'graphql';
import { publicError, withMutationOutcome } from '../../src/api/graphql/mask-errors.ts';
import { badInput } from '../../src/base/errors.ts';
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

test.each([
  ['alone', sent(noQuorum), 'Not enough'],
  ['after another sentence', sent(pushInterrupted(noQuorum)), 'Not enough'],
  ['before advice', sent(withRecoveryAdvice(noQuorum, down)), 'Not enough'],
  ["in a mutation's result", sent(noQuorum, ['put', 'entry']), 'Not enough'],
  ['for a user', sent(forUser(overloaded(subject))), 'The tenant'],
])('the explanation of a failed step %s is the message without the step', (_, error, start) => {
  const step = `Cannot read from keyspace "a": ${start.toLowerCase()}`;
  expect(error.message).toContain(step);
  expect(error.extensions.explanation).toBe(error.message.replace(step, start));
});

test.each([
  ['names no step', badInput('No.', 'key')],
  ['is replaced for a user', forUser(noQuorum)],
])('there is no explanation if the message %s', (_, error) => {
  expect(sent(error).extensions).not.toHaveProperty('explanation');
});
