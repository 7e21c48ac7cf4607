/**
 * Encoding of environment variables that are substituted into the credentials of a URL.
 *
 * A value such as `p%40ss` is ambiguous: it is either the password itself or the URL encoding of `p@ss`. The likelier
 * reading goes into the URL and the other one into its fragment, and a connection tries the second if the server
 * rejects the first.
 */

import { parsePostgresUrl, tryDecode } from './parse-postgres-url.ts';

const fragment = '#alternate-password=';

/** The interpretation of an ambiguous value. */
export type Reading = 'likely' | 'alternate';

/** Encodes `value` if the text around it makes it a user name or a password in a URL. */
export function encodeIfCredential(
  value: string,
  { before, after, reading }: { before: string; after: string; reading: Reading },
): string {
  const inUserinfo = /^[a-z][a-z0-9+.-]*:\/\/[^/?#]*$/i.test(before) && /^[^/?#]*@/.test(after);
  const inQuery = /^postgres(ql)?:\/\/.*[?&](ssl)?password=[^&]*$/i.test(before);
  if (!inUserinfo && !inQuery) return value;
  // A secret that was read from a file often ends with a line break.
  const text = value.replace(/[\r\n]+$/, '');
  const delimiters = inUserinfo ? /[/?#\\]/ : /[&#+]/;
  if (delimiters.test(text)) return encodeURIComponent(text);
  if (!text.includes('%')) return text;
  if (tryDecode(text) === undefined) return encodeURIComponent(text);
  // No encoder escapes a letter or a digit, so `%41` is more likely to be meant literally.
  const looksEncoded = !/%(3\d|[46][1-9a-f]|[57][\da])/i.test(text);
  return looksEncoded === (reading === 'likely') ? text : encodeURIComponent(text);
}

/** Adds the password of `alternate` to a Postgres URL, if the two passwords differ. */
export function withAlternatePassword(url: string, alternate: string): string {
  if (!/^postgres(ql)?:/i.test(url)) return url;
  const [likely, other] = [url, alternate].map(parsePostgresUrl);
  if (!likely || !other) return url;
  const password = passwordOf(other);
  if (password === undefined || password === passwordOf(likely)) return url;
  return url + fragment + encodeURIComponent(password);
}

/** Returns the URL once for each password to try, the likelier one first. An invalid URL has none. */
export function passwordCandidates(url: string): readonly URL[] {
  const likely = parsePostgresUrl(url);
  if (!likely) return [];
  const { hash } = likely;
  likely.hash = '';
  const password = hash.startsWith(fragment) ? tryDecode(hash.slice(fragment.length)) : undefined;
  if (password === undefined) return [likely];
  const alternate = new URL(likely);
  alternate.searchParams.set('password', password);
  return [likely, alternate];
}

function passwordOf(url: URL): string | undefined {
  return url.searchParams.get('password') ?? tryDecode(url.password);
}
