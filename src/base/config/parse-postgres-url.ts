/** The start of a URL, up to where its host would be, if the host is empty. */
const beforeEmptyHost = /^\s*postgres(?:ql)?:\/\/(?:[^/?#]*@)?(?=(?::\d*)?(?:[/?#]|$))/i;

/**
 * Parses the URL of a replica, or returns undefined. Use it instead of `new URL`, which rejects a user or port without a
 * host, as in libpq's `postgres://user@/db?host=/run/postgresql`. Those parts become parameters of the same meaning.
 */
export function parsePostgresUrl(text: string): URL | undefined {
  const [start] = beforeEmptyHost.exec(text) ?? [];
  if (start === undefined || URL.canParse(text)) return URL.parse(text) ?? undefined;
  const rest = text.slice(start.length);
  const parts = URL.parse(`${start}host${rest}`);
  // A later "@" suggests an unencoded password that contains "@/". Its tail must not become the database's name.
  if (!parts || (rest.includes('@') && !parts.searchParams.has('host'))) return undefined;
  const { protocol, username: user, password, port, pathname, search, hash } = parts;
  const url = new URL(`${protocol}//${pathname || '/'}${search}${hash}`);
  for (const [name, value] of Object.entries({ user, password, port }))
    if (value !== '' && !url.searchParams.get(name))
      url.searchParams.set(name, tryDecode(value) ?? value);
  return url;
}

export function tryDecode(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
