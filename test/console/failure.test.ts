import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { requestAsSelf } from '../../console/src/api/client.ts';
import { ActionError, actions, describeFailure } from '../../console/src/api/failure.ts';
import { PolicyDocument, PutDocument } from '../../console/src/api/operations.generated.ts';

const replaced = ['fetch', 'sessionStorage'].map((name) => [
  name,
  Object.getOwnPropertyDescriptor(globalThis, name),
]);
let respond;
beforeAll(() => {
  const stubs = { fetch: async () => respond(), sessionStorage: { getItem: () => null } };
  for (const [name, value] of Object.entries(stubs))
    Object.defineProperty(globalThis, name, { value, configurable: true });
});
afterAll(() => {
  for (const [name, descriptor] of replaced)
    if (descriptor) Object.defineProperty(globalThis, name, descriptor);
    else Reflect.deleteProperty(globalThis, name);
});

const refuse = (code, outcome, message, path?, explanation?) => () =>
  Response.json({ errors: [{ message, path, extensions: { code, outcome, explanation } }] });
const tooFew = 'keyspace "a": not enough replicas are reachable.';
const noQuorum = (outcome, step, start = '') =>
  refuse(
    'QUORUM_UNAVAILABLE',
    outcome,
    `${start}${step} ${tooFew}`,
    undefined,
    `${start}Not enough replicas are reachable.`,
  );
const unexplained = refuse('QUORUM_UNAVAILABLE', 'NONE', `Cannot write to ${tooFew}`);

test.each([
  ['a failed read', noQuorum('NONE', 'Cannot read from'), false, /^Not enough replicas/],
  ['a failed scan', noQuorum('NONE', 'Cannot read a range from'), false, /^Not enough replicas/],
  ['a failed write', noQuorum('NONE', 'Cannot write to'), false, /^Not enough replicas/],
  ['a failed write at an older gateway', unexplained, false, /^Cannot write to keyspace/],
  ['a slow read', refuse('READ_TIMEOUT', 'NONE', 'Read timed out.'), false, /^Too few replicas/],
  ['a denial', refuse('FORBIDDEN', 'NONE', 'Denied.', ['put']), false, /^Denied/],
  ['an interruption', noQuorum('UNKNOWN', 'Cannot read from', 'Stopped. '), true, /^Stopped\. Not/],
  ['a lost lease', refuse('CONTENDED', 'UNKNOWN', 'Replaced.'), true, /^Replaced/],
  ['missing acknowledgments', refuse('WRITE_UNCERTAIN', 'UNKNOWN', '1 of 2.'), true, /^1 of 2/],
  ['a bug', refuse('INTERNAL_SERVER_ERROR', 'UNKNOWN', 'Unexpected.'), true, /^Unexpected/],
  ['an error in the result', refuse('FORBIDDEN', 'NONE', 'No.', ['put', 'entry']), true, /^No/],
  ['an error without a code', () => Response.json({ errors: [{ message: 'Bad' }] }), true, /^Bad/],
  ['a lost connection', () => Promise.reject(new TypeError('failed')), true, /^Cannot reach/],
  ["a proxy's page", () => new Response('<html>', { status: 502 }), true, /HTTP 502/],
  ['half a response', () => new Response('{"data":{"put":'), true, /non-JSON/],
])(
  'after %s, every action is named with what is known of it',
  async (_, response, isUnknown, reason) => {
    respond = response;
    for (const document of [PolicyDocument, PutDocument]) {
      const error = await requestAsSelf(document, {}).catch((caught) => caught);
      for (const [action, check] of Object.entries(actions)) {
        const isWrite = check !== null;
        expect(describeFailure(new ActionError(action, error))).toEqual({
          ...(isUnknown && isWrite && document === PutDocument
            ? { title: `The attempt to ${action} may or may not have succeeded.`, check }
            : { title: `Could not ${action}.` }),
          reason: isWrite ? expect.stringMatching(reason) : error.message,
        });
      }
    }
  },
);
