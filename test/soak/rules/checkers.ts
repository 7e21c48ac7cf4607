import { nameOf, ownerOf, type Change, type Shown, type UserRequest } from './history.ts';

function describe({ user, kind, subject }: UserRequest): string {
  return `${user}'s ${kind} of ${subject}`;
}

/** Finds responses and events that revealed another user's key or value. */
export function checkReads(requests: readonly UserRequest[]): readonly string[] {
  return requests.flatMap((request) => {
    const { user, shown } = request;
    return shown
      .filter(({ key, notes }) => ownerOf(key) !== user || notes.some((n) => n.owner !== user))
      .map((entry) => `${describe(request)} revealed ${nameOf(entry)}`);
  });
}

/** Finds allowed requests that were denied, and forbidden requests that succeeded. */
export function checkDecisions(requests: readonly UserRequest[]): readonly string[] {
  return requests.flatMap((request) => {
    const { expected, status } = request;
    if (expected === 'allow' && status === 'denied')
      return [`${describe(request)} was denied, although the rules allow it`];
    if (expected === 'deny' && status === 'ok')
      return [`${describe(request)} succeeded, although the rules deny it`];
    return [];
  });
}

/**
 * Checks that only a key's owner changed it, whatever the other users' requests returned. `final` is the state after
 * all requests, read without rules.
 */
export function checkWrites(
  requests: readonly UserRequest[],
  final: readonly Shown[],
): readonly string[] {
  const forged = [...requests.flatMap(({ shown }) => shown), ...final].flatMap((entry) =>
    entry.notes
      .filter(({ owner, writer }) => owner !== writer || writer !== ownerOf(entry.key))
      .map((note) => `${nameOf(entry)} holds the forbidden write ${note.id} by ${note.writer}`),
  );
  return [...forged, ...findLostNotes(requests, final)];
}

/** Finds quorum reads that miss the owner's last acknowledged put, which shows a forbidden delete or a hidden value. */
function findLostNotes(requests: readonly UserRequest[], final: readonly Shown[]): string[] {
  /** By key: the owner's last acknowledged change, and the later ones with an unknown outcome. */
  const candidates = new Map<string, Change[]>();
  const lost: string[] = [];
  const compare = (reader: string, name: string, shown: readonly Shown[]): void => {
    const changes = candidates.get(name) ?? [];
    const ids = shown.flatMap((entry) => (nameOf(entry) === name ? entry.notes : [])).map(idOf);
    if (changes.length > 0 && !changes.some(({ note }) => !note || ids.includes(note.id)))
      lost.push(`${reader} misses write ${changes[0]!.note!.id} of ${name}`);
  };
  for (const request of requests) {
    const { status, read, changes, expected, isForeign } = request;
    if (isForeign || expected === 'deny') continue;
    if (read && status === 'ok') compare(describe(request), nameOf(read), request.shown);
    for (const change of changes) {
      if (status === 'ok') candidates.set(nameOf(change), [change]);
      if (status === 'unknown') candidates.get(nameOf(change))?.push(change);
    }
  }
  for (const name of candidates.keys()) compare('the final state', name, final);
  return lost;
}

function idOf({ id }: { id: number }): number {
  return id;
}
