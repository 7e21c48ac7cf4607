import type { ErrorLike } from '@apollo/client';
import { useEffect, useMemo, useState } from 'react';
import { isDenied } from '../access.ts';
import { backoffMs } from '../backoff.ts';
import { scheduleRetry } from '../network.ts';
import { randomId } from '../random-id.ts';
import { writeDirectly } from '../keys/direct-write.ts';
import type { EntryKey } from '../keys/documents.ts';
import type { UserStore } from '../keys/user-store.ts';
import { effectiveTtlSeconds, onPageHide, onVisibilityChange } from './page-lifecycle.ts';
import { useOutcome, type Done } from './use-outcome.ts';
import { useRange } from './use-range.ts';
import { useStore } from './use-store.ts';

export interface PresenceOptions {
  /**
   * The number of seconds that a member stays listed after its page disappears without signing off. Hidden pages use at
   * least 150.
   *
   * @default 30
   */
  readonly ttlSeconds?: number;
}

export interface PresenceMember<Who> {
  /** Identifies a page. A user with two open pages is listed twice. */
  readonly id: string;
  /** The value that the page passed as `me`. */
  readonly who: Who;
  readonly isMe: boolean;
}

/** @deprecated Use `PresenceMember`. */
export type Present<Who> = PresenceMember<Who>;

const maxMembers = 500;
const backoff = { firstMs: 1_000, maxMs: 15_000 };

/**
 * Announces this page in a room and lists the room's first 500 members, including this page. Each page writes a key
 * under `room/` that expires unless it is refreshed.
 */
export function usePresence<Who = unknown>(
  keyspace: string,
  room: string,
  me: Who,
  { ttlSeconds = 30 }: PresenceOptions = {},
): {
  readonly present: readonly PresenceMember<Who>[];
  readonly error: ErrorLike | undefined;
  readonly refetch: () => Done;
} {
  const store = useStore();
  // A signed-out user can no longer delete the key. The page keeps its ID so that the next user overwrites it.
  const [page, setPage] = useState(() => ({ id: randomId(), store }));
  const prefix = `${room}/`;
  const ownKey = prefix + page.id;
  const writer = useMemo(
    () => presenceWriter(store, { keyspace, key: ownKey }),
    [store, keyspace, ownKey],
  );
  const [writeError, track] = useOutcome(writer);
  // Access rules may reserve the key for the previous user. It then expires instead.
  if (page.store !== store && isDenied(writeError)) setPage({ id: randomId(), store });
  const text = JSON.stringify(me);
  useEffect(
    () =>
      heartbeat(
        () => track(() => writer.announce(JSON.parse(text), effectiveTtlSeconds(ttlSeconds))),
        (ttlSeconds * 1000) / 3,
      ),
    [writer, text, ttlSeconds, track],
  );
  useEffect(() => {
    // If the delete fails, the key expires.
    const leave = (): void => void writer.leave().catch(() => undefined);
    const unsubscribe = onPageHide(leave);
    return () => {
      unsubscribe();
      leave();
    };
  }, [writer]);
  const { present, error, refetch } = useMembers(keyspace, prefix, ownKey);
  return { present: present as PresenceMember<Who>[], error: writeError ?? error, refetch };
}

/**
 * Announces immediately, at every interval, and with backoff after a failure. Returns a function that stops the
 * heartbeat.
 */
function heartbeat(announce: () => Done, intervalMs: number): () => void {
  let cancelRetry = (): void => undefined;
  let beats = 0;
  const beat = (retry = 0): void => {
    cancelRetry();
    const current = ++beats;
    void announce().then((succeeded) => {
      if (succeeded || current !== beats) return;
      cancelRetry = scheduleRetry(backoffMs(retry, backoff), () => beat(retry + 1));
    });
  };
  beat();
  const timer = setInterval(() => beat(), intervalMs);
  const unsubscribe = onVisibilityChange(() => beat());
  return () => {
    beats++;
    cancelRetry();
    clearInterval(timer);
    unsubscribe();
  };
}

function useMembers(keyspace: string, prefix: string, ownKey: string) {
  const { entries, hasMore, loadMore, error, refetch } = useRange(keyspace, {
    prefix,
    first: maxMembers,
  });
  const present = useMemo(
    () =>
      entries
        .map(({ key, siblings }) => ({
          id: key.slice(prefix.length),
          who: siblings[0]?.value,
          isMe: key === ownKey,
        }))
        // The range also contains members of nested rooms, such as `room/sub`.
        .filter((member) => !member.id.includes('/'))
        .slice(0, maxMembers),
    [entries, prefix, ownKey],
  );
  const needsMore = hasMore && present.length < maxMembers;
  useEffect(() => {
    if (needsMore) void loadMore();
  }, [needsMore, loadMore, entries]);
  return { present, error, refetch };
}

/**
 * Writes this page's key, which has no other writers. Failed writes are not queued, because `heartbeat` sends new ones.
 */
function presenceWriter(store: UserStore, entryKey: EntryKey) {
  const send = (mutation: 'put' | 'delete', variables: Record<string, unknown>, context?: object) =>
    store.outbox.enqueue(JSON.stringify(entryKey), () =>
      writeDirectly(store, entryKey, { mutation, variables }, context),
    );
  return {
    announce: (value: unknown, ttlSeconds: number) =>
      send('put', { value, ttlSeconds, overwrite: true }),
    leave: () => send('delete', {}, { fetchOptions: { keepalive: true } }),
  };
}
