import type {
  ChangePage,
  ChangePosition,
  ChangeSession,
  ChangeSource,
  KeyFilter,
} from '../../../src/replication/replica/change-source.ts';

/** Treats running transactions as finished, so the reader misses late commits. */
export function readingPastTheOldestRunning(source: ChangeSource): ChangeSource {
  return wrapSessions(source, (session) => ({
    ...delegateTo(session),
    head: async () => withoutRunning(await session.head()),
    read: async (position, args) => {
      const page = await session.read(position, args);
      return { ...page, position: withoutRunning(page.position) };
    },
  }));
}

/** Skips trimmed log entries without reporting a gap. */
export function silentAboutTrimming(source: ChangeSource): ChangeSource {
  return wrapSessions(source, (session) => ({
    ...delegateTo(session),
    read: async (position, args): Promise<ChangePage> => {
      const page = await session.read(position, args);
      if (page.kind === 'page' || page.reason !== 'trimmed') return page;
      return { kind: 'page', changes: [], position: page.position, more: false };
    },
  }));
}

/** Reports that no changes were delivered before the cursor. */
export function withoutRecall(source: ChangeSource): ChangeSource {
  return wrapSessions(source, (session) => ({
    ...delegateTo(session),
    recent: async (options) => options.map(() => ({ changes: [], complete: true })),
  }));
}

/** Keeps the session's first key filter, so later subscribers get no changes. */
export function withFirstKeyFilter(source: ChangeSource): ChangeSource {
  return wrapSessions(source, (session) => {
    let first: KeyFilter | undefined;
    return {
      ...delegateTo(session),
      read: (position, args) => {
        // Copy the filter, because bits are added in place.
        first ??= args.keyFilter && {
          ...args.keyFilter,
          bloomFilter: args.keyFilter.bloomFilter.slice(),
        };
        return session.read(position, { ...args, keyFilter: args.keyFilter && first });
      },
    };
  });
}

function withoutRunning(position: ChangePosition): ChangePosition {
  const past = (snapshot: string): string => {
    const [, xmax = ''] = snapshot.split(':');
    return `${xmax}:${xmax}:`;
  };
  const { seen, window } = position;
  return {
    ...position,
    seen: past(seen),
    ...(window && { window: { ...window, until: past(window.until) } }),
  };
}

function wrapSessions(
  source: ChangeSource,
  options: (session: ChangeSession) => ChangeSession,
): ChangeSource {
  return {
    id: source.id,
    open: async (events) => options(await source.open(events)),
    trim: (options) => source.trim(options),
  };
}

function delegateTo(session: ChangeSession): ChangeSession {
  return {
    head: () => session.head(),
    read: (position, args) => session.read(position, args),
    recent: (options) => session.recent(options),
    scan: (query) => session.scan(query),
    replaced: (keyspace, seqs) => session.replaced(keyspace, seqs),
    since: (ageMs) => session.since(ageMs),
    listen: (isWoken) => session.listen(isWoken),
    close: () => session.close(),
  };
}
