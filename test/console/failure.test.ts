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

const refuse = (code, outcome, message, path?) => () =>
  Response.json({ errors: [{ message, path, extensions: { code, outcome } }] });

test.each([
  ['too few replicas', refuse('QUORUM_UNAVAILABLE', 'NONE', 'Too few.'), false, /^Too few/],
  ['a denial', refuse('FORBIDDEN', 'NONE', 'Denied.', ['put']), false, /^Denied/],
  ['an interruption', refuse('QUORUM_UNAVAILABLE', 'UNKNOWN', 'Stopped.'), true, /^Stopped/],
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
          reason: expect.stringMatching(reason),
        });
      }
    }
  },
);
