import type { ChangePosition } from '../../../replication/replica/change-source.ts';

/** A position in one replica's log, or a time (ms since 1970) if the replica has not been reached yet. */
export type ResumePoint = ChangePosition | { readonly sinceMs: number };

/** Everything needed to resume a subscription. Positions refer to the replicas' logs, so any gateway can resume it. */
export interface FeedCursor {
  readonly createdAtMs: number;
  readonly epoch: number;
  /**
   * When the original subscription started, carried across resumptions. Changes written well before this count as
   * repairs.
   */
  readonly subscribedAtMs: number;
  /**
   * The latest write time (µs since 1970) that the subscriber may have seen outside the logs, from a lookup, a snapshot
   * or its own read after a gap. The resume points do not cover such states.
   */
  readonly horizonUs: number;
  /**
   * At ONE, a state that was written by this time (µs since 1970) may lie before the resume points without having been
   * sent, because a replica had logged it before the original subscription started. Older releases leave it out.
   */
  readonly unsentUs?: number | undefined;
  /** From this time (ms since 1970), a resume needs a gap, as for an expiry that no log records. */
  readonly staleAtMs?: number;
  readonly points: ReadonlyMap<string, ResumePoint>;
}

/** Limits the length of a cursor; see `truncateSnapshot`. */
const maxInFlightIds = 24;

/**
 * Encodes a cursor compactly, with numbers in base 36 and transaction IDs as deltas. Clients store cursors, so the
 * format must stay compatible:
 *
 * `2.epoch[.staleAt];createdAt;subscribedAt;horizon[.unsent];replica,incarnation,seen[,until,seq];replica,@since;…`
 */
export function encodeFeedCursor(cursor: FeedCursor): string {
  const points = [...cursor.points].map(
    ([replica, point]) => `${encodeURIComponent(replica)},${encodeResumePoint(point)}`,
  );
  const times = [cursor.createdAtMs, cursor.subscribedAtMs].map(toBase36);
  // Older gateways stop reading at the dot. The width is fixed, because a USER may not learn of the writes behind these.
  const writeTimes = [cursor.horizonUs, cursor.unsentUs].filter((part) => part !== undefined);
  times.push(writeTimes.map((timeUs) => toBase36(timeUs).padStart(10, '0')).join('.'));
  const header = [2, cursor.epoch, cursor.staleAtMs].filter((part) => part !== undefined);
  return [header.map(toBase36).join('.'), ...times, ...points].join(';');
}

/** Decodes a cursor whose signature has been verified. Cursors from older releases have no epoch and get 0. */
export function decodeFeedCursor(text: string): FeedCursor {
  const [version = '', createdAt = '0', subscribedAt = '0', horizon = '0', ...points] =
    text.split(';');
  const [, epoch = '0', staleAt] = version.split('.');
  const [, unsent] = horizon.split('.');
  return {
    createdAtMs: parseBase36(createdAt),
    epoch: parseBase36(epoch),
    ...(staleAt === undefined ? {} : { staleAtMs: parseBase36(staleAt) }),
    subscribedAtMs: parseBase36(subscribedAt),
    horizonUs: parseBase36(horizon),
    ...(unsent === undefined ? {} : { unsentUs: parseBase36(unsent) }),
    points: new Map(points.map(decodeResumePoint)),
  };
}

/** Memoized because thousands of idle subscriptions share the same positions. */
const encodedPositions = new WeakMap<ChangePosition, string>();

function encodeResumePoint(point: ResumePoint): string {
  if ('sinceMs' in point) return `@${toBase36(point.sinceMs)}`;
  const text = encodedPositions.get(point) ?? encodePosition(point);
  encodedPositions.set(point, text);
  return text;
}

function encodePosition(point: ChangePosition): string {
  const incarnation = Buffer.from(point.incarnation.replaceAll('-', ''), 'hex').toString(
    'base64url',
  );
  const { seen, window } = point;
  if (!window || isLong(window.until) || isLong(seen))
    return `${incarnation},${encodeSnapshot(truncateSnapshot(seen))}`;
  return `${incarnation},${encodeSnapshot(seen)},${encodeSnapshot(window.until)},${toBase36(window.seq)}`;
}

function decodeResumePoint(text: string): [string, ResumePoint] {
  const [replica = '', first = '', seen = '', until, seq = '0'] = text.split(',');
  const id = decodeURIComponent(replica);
  if (first.startsWith('@')) return [id, { sinceMs: parseBase36(first.slice(1)) }];
  const incarnation = Buffer.from(first, 'base64url')
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
  const position = { incarnation, seen: decodeSnapshot(seen) };
  return [
    id,
    until === undefined
      ? position
      : { ...position, window: { until: decodeSnapshot(until), seq: parseBase36(seq) } },
  ];
}

/** Encodes the Postgres snapshot `xmin:xmax:xip,…` as `xmin.xmax-xmin.xip1-xmin.xip2-xip1…`. */
function encodeSnapshot(snapshot: string): string {
  const { xmin, xmax, xip } = parseSnapshot(snapshot);
  let last = xmin;
  const list = xip.map((xid) => {
    const step = xid - last;
    last = xid;
    return step.toString(36);
  });
  return [xmin.toString(36), (xmax - xmin).toString(36), ...list].join('.');
}

function decodeSnapshot(text: string): string {
  const [xmin = 0n, width = 0n, ...steps] = text.split('.').map(parseBigBase36);
  let last = xmin;
  const xip = steps.map((step) => (last += step));
  return `${xmin}:${xmin + width}:${xip.join(',')}`;
}

function isLong(snapshot: string): boolean {
  return parseSnapshot(snapshot).xip.length > maxInFlightIds;
}

/**
 * Lowers `xmax` so that at most `maxInFlightIds` transactions are in flight. Changes after the cut are read again on
 * resumption, so none are lost.
 */
function truncateSnapshot(snapshot: string): string {
  const { xmin, xip } = parseSnapshot(snapshot);
  const cut = xip[maxInFlightIds];
  return cut === undefined ? snapshot : `${xmin}:${cut}:${xip.slice(0, maxInFlightIds).join(',')}`;
}

function parseSnapshot(snapshot: string): { xmin: bigint; xmax: bigint; xip: readonly bigint[] } {
  const [xmin = '0', xmax = '0', xip = ''] = snapshot.split(':');
  return {
    xmin: BigInt(xmin),
    xmax: BigInt(xmax),
    xip: xip === '' ? [] : xip.split(',').map(BigInt),
  };
}

function toBase36(value: number): string {
  return Math.floor(value).toString(36);
}

function parseBase36(text: string): number {
  return Number.parseInt(text, 36);
}

function parseBigBase36(text: string): bigint {
  let value = 0n;
  for (const digit of text) value = value * 36n + BigInt(Number.parseInt(digit, 36));
  return value;
}
