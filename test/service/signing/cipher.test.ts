import { createCipheriv, hkdfSync } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { PayloadCipher } from '../../../src/data/service/signing/cipher.ts';
import { createSigner } from '../../../src/data/service/signing/signer.ts';

const signer = createSigner(['old key']);
const encrypt = (payload) => signer.encrypt(signer.sign('cursor', ['t'], payload));
const verify = (token, verifier = signer) => verifier.verify('cursor', ['t'], token, 'after');
const decode = (token) =>
  token
    .split('.')
    .map((part) => Buffer.from(part, 'base64url'))
    .join();

test('an encrypted token hides its payload and the exact length', () => {
  expect(decode(signer.sign('cursor', ['t'], 'secret'))).toContain('secret');
  expect(decode(encrypt('secret'))).not.toContain('secret');
  expect(encrypt('a')).toHaveLength(encrypt('a much longer key').length);
});

test.each(['', 'k', 'é'.repeat(32), 'x'.repeat(1_000)])(
  'payload %# survives a key rotation',
  (payload) => {
    const token = encrypt(payload);
    expect(signer.encrypt(token)).toBe(token);
    expect(verify(token, createSigner(['new key', 'old key']))).toBe(payload);
    expect(() => verify(token, createSigner(['new key']))).toThrow(/not a valid cursor/);
  },
);

test('changing any character, or the binding, invalidates it', () => {
  const token = encrypt('key');
  for (let at = 0; at < token.length; at += 1) {
    const changed = token.slice(0, at) + (token[at] === 'A' ? 'B' : 'A') + token.slice(at + 1);
    expect(() => verify(changed)).toThrow(/not a valid cursor/);
  }
  expect(() => signer.verify('cursor', ['other'], token, 'after')).toThrow(/not a valid cursor/);
});

test.each([0x00, 0x5a, 0xff])("equals Node's AES-CTR, for an IV of bytes %i", (byte) => {
  const [iv, payload] = [Buffer.alloc(16, byte), Buffer.alloc(8_192, 'payload')];
  const key = Buffer.from(hkdfSync('sha256', 'key', '', 'quorate tokens', 32));
  const expected = createCipheriv('aes-256-ctr', key, iv).update(payload);
  expect(new PayloadCipher('key').encrypt(iv, payload).equals(expected)).toBe(true);
});
