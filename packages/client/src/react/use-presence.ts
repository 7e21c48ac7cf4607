import type { ErrorLike } from '@apollo/client';
import { useApolloClient } from '@apollo/client/react';
import { useEffect, useMemo, useState } from 'react';
import { holdingSeconds, onClosed, onTurned } from './page-life.ts';
import { useOutcome } from './use-outcome.ts';
import { useRange } from './use-range.ts';
import { EntryWriter, newName } from './writer.ts';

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

/**
 * Who is in a room at present, this page included. Each page has a key of its own, `room/…`, which expires
 * unless it is written again. Of a room with more pages than 500 it shows the first.
 */
export function usePresence<Who = unknown>(
  keyspace: string,
  room: string,
  me: Who,
  { ttlSeconds = 30 }: PresenceOptions = {},
): { readonly present: readonly Present<Who>[]; readonly error: ErrorLike | undefined } {
  const client = useApolloClient();
  const [id] = useState(newName);
  const prefix = `${room}/`;
  const own = prefix + id;
  const writer = useMemo(
    // A word that no page has heard is not worth repeating: the next one follows.
    () => new EntryWriter<Who>(client, { keyspace, key: own }, { isKept: false }),
    [client, keyspace, own],
  );
  const [failure, settle] = useOutcome(keyspace, own);
  const text = JSON.stringify(me);
  useEffect(() => {
    const tell = (): void =>
      void settle(
        writer.update(() => JSON.parse(text) as Who, { ttlSeconds: holdingSeconds(ttlSeconds) }),
      );
    tell();
    const timer = setInterval(tell, (ttlSeconds * 1000) / 3);
    const ignore = onTurned(tell);
    return () => {
      clearInterval(timer);
      ignore();
    };
  }, [writer, text, ttlSeconds, settle]);
  useEffect(() => {
    // Where it fails, the key expires.
    const leave = (): void => void writer.delete({ keepalive: true }).catch(() => undefined);
    const ignore = onClosed(leave);
    return () => {
      ignore();
      leave();
    };
  }, [writer]);
  const { entries, error } = useRange<Who>(keyspace, { prefix, first: presentMost });
  const present = useMemo(
    () =>
      entries.flatMap(({ key, value }) =>
        value === undefined
          ? []
          : [{ id: key.slice(prefix.length), who: value, isMe: key === own }],
      ),
    [entries, prefix, own],
  );
  return { present, error: failure ?? error };
}
