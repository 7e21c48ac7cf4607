import { checkInteger } from '../../service/request/validation.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { StoreError } from '../../../base/errors.ts';
import type { ChangeSource } from '../../../replication/replica/change-source.ts';
import { charsOf } from '../../../replication/replica/guard/traffic.ts';
import { readMeterOf } from '../../../replication/replica/read-meter.ts';
import { QueueFullError, type Limiter } from '../../../base/runtime/limiter.ts';
import { collectPastVersions, type KeyHistory, type LoggedStates } from './past-versions.ts';
import { parseSelector } from '../selector.ts';

const maxMinutes = 24 * 60;

interface KeyHistoryDeps {
  readonly sources: readonly ChangeSource[];
  readonly searchLimiter: Limiter;
  readonly replicas: readonly string[];
}

/**
 * Searches the change log of each of the key's replicas. The log has no index by key, so a search scans the whole
 * period. Throws BAD_USER_INPUT, or OVERLOADED or QUORUM_UNAVAILABLE if no log can be read.
 */
export async function readKeyHistory(
  { sources, searchLimiter, replicas }: KeyHistoryDeps,
  { tenant, name: keyspace, storageName }: Keyspace,
  { key, minutes }: { readonly key: string; readonly minutes: number },
): Promise<KeyHistory> {
  const ageMs = (checkInteger('minutes', minutes, { min: 1, max: maxMinutes }) ?? 60) * 60_000;
  const range = parseSelector({ tenant, storageName }, { keyspace, key });
  const meter = readMeterOf(tenant);
  const searchLog = async (source: ChangeSource): Promise<LoggedStates & { complete: boolean }> => {
    if (meter?.refusal) throw meter.refusal;
    const session = await source.open({ onLost: () => undefined });
    try {
      const position = await session.head();
      const [recent] = await session.recent([{ position, range, ageMs }]);
      const { changes = [], complete = false } = recent ?? {};
      const writes = changes.filter(({ isLock }) => !isLock);
      // The row that stored the oldest version may be from before the period, or trimmed.
      const seq = writes[0]?.position.window?.seq;
      const replaced = seq === undefined ? [] : await session.replaced(range, [seq]);
      const cells = [...replaced, ...writes].flatMap(({ cell }) => cell ?? []);
      meter?.take(source.id, 2 * cells.reduce((chars, cell) => chars + charsOf(cell), 0));
      if (meter?.refusal) throw meter.refusal;
      return { replica: source.id, cells, complete };
    } finally {
      session.close();
    }
  };
  const keySources = sources.filter(({ id }) => replicas.includes(id));
  const searches = await Promise.allSettled(
    keySources.map((source) => searchLimiter.run(() => searchLog(source))),
  );
  if (meter?.refusal) throw meter.refusal;
  const logs = searches.flatMap((search) => (search.status === 'fulfilled' ? [search.value] : []));
  if (logs.length === 0) throw searchError(searches);
  const complete = logs.length === replicas.length && logs.every((log) => log.complete);
  return { versions: collectPastVersions(logs), complete };
}

export function tooManySearchesError(): StoreError {
  const message = 'Too many history queries are waiting on this gateway. Retry shortly.';
  return new StoreError('OVERLOADED', message, { retryAfterMs: 1_000 });
}

function searchError(searches: readonly PromiseSettledResult<unknown>[]): StoreError {
  const isOverloaded = searches.some(
    (search) => search.status === 'rejected' && search.reason instanceof QueueFullError,
  );
  if (isOverloaded) return tooManySearchesError();
  return new StoreError(
    'QUORUM_UNAVAILABLE',
    'Could not read the change log of any replica in time. Try again, or lower "minutes".',
    { required: 1, alive: 0 },
  );
}
