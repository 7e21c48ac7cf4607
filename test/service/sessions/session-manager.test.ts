import { expect, test } from '@jest/globals';
import { SessionManager } from '../../../src/data/service/sessions/session-manager.ts';
import { emptySession } from '../../../src/data/service/sessions/session.ts';
import { createSigner } from '../../../src/data/service/signing/signer.ts';

test('a token is decoded once, and stays invalid for another tenant', () => {
  const sessions = new SessionManager({ signer: createSigner(['key']) });
  const token = sessions.sign('a', emptySession);
  expect(sessions.verify('a', token)).toBe(sessions.verify('a', token));
  expect(() => sessions.verify('b', token)).toThrow(/not a valid session token/);
});
