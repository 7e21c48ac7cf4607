import { expect, test } from '@jest/globals';
import { keyStatus, parseKeyExpiry } from '../../console/src/tenants/key-expiry.ts';

const nowMs = Date.parse('2027-01-01T00:00:00Z');

test.each([
  ['never', '2030-01-01T00:00', { expiresAt: null }],
  ['30', '', { expiresAt: '2027-01-31T00:00:00.000Z' }],
  ['custom', '2030-06-01T09:30', { expiresAt: new Date(2030, 5, 1, 9, 30).toISOString() }],
  ['custom', '2020-06-01T09:30', { problem: 'The expiry must be in the future.' }],
  ['custom', '', { problem: 'Enter the date and time when the key expires.' }],
])('the expiry choice %s with the time %j gives %j', (choice, time, expected) => {
  expect(parseKeyExpiry({ choice, time }, nowMs)).toEqual(expected);
});

test.each([
  [null, null, 'active'],
  ['2027-01-09T00:00:00Z', null, 'active'],
  ['2027-01-08T00:00:00Z', null, 'expiring'],
  ['2027-01-01T00:00:00Z', null, 'expired'],
  [null, '2026-01-01T00:00:00Z', 'revoked'],
])('a key with expiry %s and revocation %s is %s', (expiresAt, revokedAt, status) => {
  expect(keyStatus({ expiresAt, revokedAt }, nowMs)).toBe(status);
});
