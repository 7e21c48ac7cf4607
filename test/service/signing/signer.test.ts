import { createHmac } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { createSigner } from '../../../src/data/service/signing/signer.ts';

test('the signature is HMAC-SHA-256, for keys shorter and longer than a block', () => {
  for (const key of ['k', 'é'.repeat(32), 'x'.repeat(64), 'y'.repeat(65), 'z'.repeat(300)]) {
    const token = createSigner([key]).sign('session', ['tenant'], 'päyload');
    const message = '7:session6:tenant7:päyload';
    const mac = createHmac('sha256', key).update(message).digest().subarray(0, 16);
    expect(token.split('.')[1]).toBe(mac.toString('base64url'));
  }
});

test('the signature is truncated correctly for every message length and final digit', () => {
  const signer = createSigner(['k']);
  const payloads = [...Array(200).keys(), 11_000, 40_000].map((length) => 'ä'.repeat(length));
  const macs = payloads.map((payload) => {
    const hmac = createHmac('sha256', 'k').update(`6:cursor${payload.length}:${payload}`);
    return hmac.digest().toString('base64url', 0, 16);
  });
  expect(payloads.map((payload) => signer.sign('cursor', [], payload).split('.')[1])).toEqual(macs);
  expect(new Set(macs.map((mac) => mac.at(-1))).size).toBe(4);
});

test('cached signatures are stable and distinct for each binding', () => {
  const signer = createSigner(['k']);
  const payloads = Array.from({ length: 3_000 }, (_, index) => `payload ${index}`);
  const places = [['a'], ['b'], ['a', 'x']];
  const sealed = () =>
    places.map((place) => payloads.map((payload) => signer.sign('session', place, payload)));
  const first = sealed();
  expect(new Set(first.flat()).size).toBe(first.flat().length);
  // The second pass fills the cache and the later ones hit it. A cache keyed by payload alone would confuse the
  // bindings.
  expect(sealed()).toEqual(first);
  expect(sealed()).toEqual(first);
  expect(sealed()).toEqual(first);
  expect(signer.verify('session', ['b'], first[1]?.[5] ?? '', 'session')).toBe('payload 5');
});
