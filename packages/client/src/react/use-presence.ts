import type { ErrorLike } from '@apollo/client';
import { useEffect, useMemo, useState } from 'react';
import { afterPause } from '../network.ts';
import { randomId } from '../random-id.ts';
import { writeDirectly } from '../store/direct-write.ts';
import type { UserStore } from '../store/user-store.ts';
import { lineOf } from '../store/write-queue.ts';
import type { Place } from './documents.ts';
import { holdingSeconds, onClosed, onTurned } from './page-life.ts';
import { useOutcome, type Done } from './use-outcome.ts';
import { useRange } from './use-range.ts';
import { useStore } from './use-store.ts';

export interface PresenceOptions {
  /** How long a visitor is shown whose page has gone without a word, in seconds. Default: 30; of a hidden page at least 150. */
  readonly ttlSeconds?: number;
}

export interface Present<Who> {
  /** Of one page: a user who has two open is there twice. */
  readonly id: string;
  readonly who: Who;
  readonly isMe: boolean;
}

const presentMost = 500;
const firstRetryMs = 1_000;
const maxRetryMs = 15_000;

/**
 * Who is in a room at present, this page included. Each page has a key of its own, `room/…`, which expires
 * unless it is written again. Of a room with more pages than 500 it shows the first.
 */
export function usePresence<Who = unknown>(
  keyspace: string,
  room: string,
  me: Who,
  { ttlSeconds = 30 }: PresenceOptions = {},
): {
  readonly present: readonly Present<Who>[];
  readonly error: ErrorLike | undefined;
  readonly refetch: () => Done;
} {
  const store = useStore();
  // A user who has left can no longer delete the key. The page keeps its id, so that the next user replaces it.
  const [id] = useState(randomId);
  const prefix = `${room}/`;
  const own = prefix + id;
  const writer = useMemo(
    () => presenceWriter(store, { keyspace, key: own }),
    [store, keyspace, own],
  );
  const [failure, settle] = useOutcome(writer);
  const text = JSON.stringify(me);
  useEffect(
    () =>
      heartbeat(
        () => settle(() => writer.announce(JSON.parse(text), holdingSeconds(ttlSeconds))),
        (ttlSeconds * 1000) / 3,
      ),
    [writer, text, ttlSeconds, settle],
  );
  useEffect(() => {
    // Where it fails, the key expires.
    const leave = (): void => void writer.leave().catch(() => undefined);
    const ignore = onClosed(leave);
    return () => {
      ignore();
      leave();
    };
  }, [writer]);
  const { present, error, refetch } = useMembers(keyspace, prefix, own);
  return { present: present as Present<Who>[], error: failure ?? error, refetch };
}

/** Announces now, at every interval, and with backoff after a failure. Returns a function that stops it. */
function heartbeat(announce: () => Done, intervalMs: number): () => void {
  let cancelRetry = (): void => undefined;
  let beats = 0;
  const beat = (pauseMs = firstRetryMs): void => {
    cancelRetry();
    const current = ++beats;
    void announce().then((isDone) => {
      if (isDone || current !== beats) return;
      cancelRetry = afterPause(pauseMs, () => beat(Math.min(maxRetryMs, pauseMs * 2)));
    });
  };
  beat();
  const timer = setInterval(() => beat(), intervalMs);
  const ignore = onTurned(() => beat());
  return () => {
    beats++;
    cancelRetry();
    clearInterval(timer);
    ignore();
  };
}

function useMembers(keyspace: string, prefix: string, own: string) {
  const { entries, hasMore, loadMore, error, refetch } = useRange(keyspace, {
    prefix,
    first: presentMost,
  });
  const present = useMemo(
    () =>
      entries
        .map(({ key, siblings }) => ({
          id: key.slice(prefix.length),
          who: siblings[0]?.value,
          isMe: key === own,
        }))
        // The range also holds the members of rooms such as `room/sub`.
        .filter((member) => !member.id.includes('/'))
        .slice(0, presentMost),
    [entries, prefix, own],
  );
  const needsMore = hasMore && present.length < presentMost;
  useEffect(() => {
    if (needsMore) void loadMore();
  }, [needsMore, loadMore, entries]);
  return { present, error, refetch };
}

/** Writes the key of this page, which nobody else writes. A failed write is not queued: `heartbeat` sends a new one. */
function presenceWriter(store: UserStore, place: Place) {
  const send = (mutation: 'put' | 'delete', variables: Record<string, unknown>, context?: object) =>
    store.outbox.inTurn(lineOf(place), () =>
      writeDirectly(store, place, { mutation, variables }, context),
    );
  return {
    announce: (value: unknown, ttlSeconds: number) =>
      send('put', { value, ttlSeconds, overwrite: true }),
    leave: () => send('delete', {}, { fetchOptions: { keepalive: true } }),
  };
}
