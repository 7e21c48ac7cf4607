import { z } from 'zod';

export const publicKeysSchema = z
  .array(
    z
      .looseObject({
        kty: z.enum(['RSA', 'EC', 'OKP'], 'must be RSA, EC or OKP').describe('The key type.'),
      })
      .refine(
        (key) => !('d' in key),
        'must be a public key; got a private key (it has a "d" parameter)',
      ),
  )
  .min(1)
  .max(32)
  .readonly();

export const keyUrlSchema = z
  .string()
  .refine(isTrustedKeyUrl, 'must be an https:// URL without a user or password');

/**
 * Returns whether keys may be fetched from this URL. Plain HTTP is allowed only on loopback, because keys could
 * otherwise be replaced in transit.
 */
export function isTrustedKeyUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, hostname, username, password } = new URL(text);
  if (username !== '' || password !== '') return false;
  const isLocal = ['localhost', '127.0.0.1', '[::1]'].includes(hostname);
  return protocol === 'https:' || (protocol === 'http:' && isLocal);
}
