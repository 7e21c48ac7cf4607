import { cannot, StoreError } from '../../base/errors.ts';
import { InFlightLimitError, ListFenceError, StaleTopologyError } from '../replica/replica.ts';
import { defaultInFlightLimits } from '../replica/guard/traffic.ts';
import { inRegion, unmetGroup, type GroupQuorum } from './region-quorum.ts';
import { votersOf, type Plan, type PlacedKey, type Target } from './plan.ts';
import type { ReplicaOutcome, ReplicaStatus } from './receipt.ts';
import { outcomeOf, type Attempt } from './attempt.ts';
import type { Round } from './scatter.ts';
import { withStaleCause } from './topology-retry.ts';

export interface ErrorSubject {
  readonly verb: 'read' | 'write';
  readonly keyspace: string;
}

/**
 * Throws QUORUM_UNAVAILABLE or OVERLOADED before anything is sent if too few replicas can take the request. For a
 * sloppy write, each live fallback substitutes for one unavailable primary. If a region lacks its majority, the error
 * names it.
 */
export function checkEnoughReplicas(
  key: PlacedKey,
  { need, sloppy, groups = noGroups }: Pick<Plan, 'need' | 'sloppy' | 'groups'>,
  subject: ErrorSubject,
): void {
  const isHealthy = ({ replica }: Target): boolean =>
    replica.state === 'UP' && !replica.isFullFor(key.ref.tenant);
  if (key.targets.length >= need && key.targets.every(isHealthy)) return;
  for (const { region, replicas, need: regionalNeed } of groups) {
    const targets = key.targets.filter(({ replica }) => replicas.includes(replica.id));
    checkAvailable({ ...key, targets }, { need: regionalNeed, sloppy, region }, subject);
  }
  checkAvailable(key, { need, sloppy }, subject);
}

const noGroups: readonly GroupQuorum[] = [];

function checkAvailable(
  key: PlacedKey,
  { need, sloppy, region }: Pick<Plan, 'need' | 'sloppy'> & Pick<Shortage, 'region'>,
  subject: ErrorSubject,
): void {
  const isRead = subject.verb === 'read';
  const live = isRead ? votersOf(key.targets) : key.targets.filter(isLive);
  const unavailable = key.targets.length - live.length;
  const substitutes = sloppy ? Math.min(unavailable, key.fallbacks.filter(isLive).length) : 0;
  const alive = live.length + substitutes;
  const full = live.filter(({ replica }) => replica.isFullFor(key.ref.tenant)).length;
  if (alive - full >= need) return;
  if (alive >= need) throw overloaded(subject);
  const candidates = sloppy ? [...key.targets, ...key.fallbacks] : key.targets;
  const perReplica = candidates.map(({ replica, role }): ReplicaOutcome => {
    const status = initialStatus(replica, isRead);
    return {
      replica: replica.id,
      ...regionDetail(replica.region),
      role: role === 'primary' ? 'PRIMARY' : 'FALLBACK',
      status,
      ...(status === 'NOT_ASKED' ? {} : { reason: replica.reason }),
    };
  });
  const shortage = { required: need, alive, perReplica, ...regionDetail(region) };
  throw quorumUnavailable(subject, shortage, sloppyNote(key, sloppy));
}

export function regionDetail(region: string | undefined): { region?: string } {
  return region === undefined ? {} : { region };
}

/** The details of QUORUM_UNAVAILABLE. With `region`, the counts and replicas are those of that region. */
interface Shortage {
  readonly required: number;
  readonly alive: number;
  readonly perReplica: readonly ReplicaOutcome[];
  readonly region?: string | undefined;
}

export function sloppyNote({ fallbacks }: PlacedKey, sloppy: true | undefined): string {
  if (!sloppy || fallbacks.length > 0) return '';
  return ' "sloppy" has no effect: every replica is a primary for this key, so there is no fallback.';
}

function isLive({ replica }: Target): boolean {
  return replica.state !== 'DOWN';
}

function initialStatus({ state }: Target['replica'], isRead: boolean): ReplicaStatus {
  if (state === 'DOWN') return 'DOWN';
  return isRead && state === 'REPAIRING' ? 'REFUSED' : 'NOT_ASKED';
}

/** The tenant has reached its limit of in-flight replica calls. Queuing more would only add latency. */
export function overloaded({ verb, keyspace }: ErrorSubject): StoreError {
  return new StoreError(
    'OVERLOADED',
    cannot(
      phrases[verb],
      keyspace,
      'the tenant has too many replica requests in flight. Retry later.',
    ),
    {
      limit: defaultInFlightLimits.calls,
      limitChars: defaultInFlightLimits.chars,
      retryAfterMs: overloadRetryMs,
    },
  );
}

const overloadRetryMs = 200;
const phrases = { read: 'read from', write: 'write to' } as const;

/** The replicas are reachable, but too busy or distant to accept the write in time. Nothing was written. */
export function notAcceptedInTime(
  { verb, keyspace }: ErrorSubject,
  details: { required: number; alive: number; perReplica: readonly ReplicaOutcome[] },
): StoreError {
  return new StoreError(
    'OVERLOADED',
    cannot(
      phrases[verb],
      keyspace,
      `${details.alive} of ${details.perReplica.length} replicas are reachable, but none accepted the ${verb} before the deadline. Send fewer concurrent requests or increase "timeoutMs".`,
    ),
    { ...details, retryAfterMs: overloadRetryMs },
  );
}

export function quorumUnavailable(subject: ErrorSubject, details: Shortage, note = ''): StoreError {
  return new StoreError(
    'QUORUM_UNAVAILABLE',
    cannot(
      phrases[subject.verb],
      subject.keyspace,
      `not enough replicas are reachable${inRegion(details.region)} (${details.alive} of ${details.perReplica.length}; ${details.required} required).${note}`,
    ),
    { ...details },
  );
}

export function readError(round: Round<unknown>, plan: Plan, subject: ErrorSubject): StoreError {
  return withStaleCause(classifyReadError(round, plan, subject), round.attempts);
}

function classifyReadError(round: Round<unknown>, plan: Plan, subject: ErrorSubject): StoreError {
  const perReplica = round.attempts.map((attempt) =>
    outcomeOf(attempt, finalStatus(attempt, round.verdict)),
  );
  const alive = round.attempts.filter(
    ({ status, error, target }) =>
      status !== 'DOWN' &&
      target.replica.state !== 'REPAIRING' &&
      !(error instanceof StaleTopologyError),
  );
  const short = unmetGroup(plan.groups, isAmong(alive));
  if (short)
    return quorumUnavailable(subject, {
      required: short.need,
      alive: short.replicas.filter(isAmong(alive)).length,
      perReplica: perReplica.filter(({ replica }) => short.replicas.includes(replica)),
      ...regionDetail(short.region),
    });
  if (alive.length < plan.need)
    return quorumUnavailable(subject, { required: plan.need, alive: alive.length, perReplica });
  const others = alive.filter(({ error }) => !(error instanceof InFlightLimitError));
  if (others.length < plan.need || unmetGroup(plan.groups, isAmong(others)))
    return overloaded(subject);
  const silent = unmetGroup(plan.groups, isAmong(round.replies));
  const required = silent?.need ?? plan.need;
  const received = (silent?.replicas.filter(isAmong(round.replies)) ?? round.replies).length;
  return new StoreError(
    'READ_TIMEOUT',
    `Read from keyspace "${subject.keyspace}" timed out: received ${received} of ${required} required responses${inRegion(silent?.region)}.`,
    { required, received, perReplica, ...regionDetail(silent?.region) },
  );
}

function isAmong(attempts: readonly Attempt<unknown>[]): (replica: string) => boolean {
  return (id) => attempts.some(({ target }) => target.replica.id === id);
}

export function writeUncertain(
  attempts: readonly Attempt<unknown>[],
  args: {
    verdict: Round<unknown>['verdict'];
    required: number;
    acknowledged: number;
    /** The region that lacks its majority. The counts are then those of that region. */
    region?: string;
    writeId: string;
    keyspace: string;
  },
): StoreError {
  const { keyspace, verdict, ...details } = args;
  const perReplica = attempts.map((attempt) => outcomeOf(attempt, finalStatus(attempt, verdict)));
  const message = `The write to keyspace "${keyspace}" may or may not have been applied: received ${args.acknowledged} of ${args.required} required acknowledgments${inRegion(args.region)} in time.`;
  return new StoreError('WRITE_UNCERTAIN', message, { ...details, perReplica });
}

/** A pending call counts as timed out only if the round reached its deadline. */
function finalStatus(
  { status }: Attempt<unknown>,
  verdict: Round<unknown>['verdict'],
): Attempt<unknown>['status'] {
  return status === 'PENDING' && verdict === 'late' ? 'TIMEOUT' : status;
}

/** Returns the error of an unapplied write that a replica has refused for its list. A retry knows the index. */
export function listFenceError(
  keyspace: string,
  attempts: readonly Attempt<unknown>[],
): StoreError | undefined {
  if (!attempts.some(({ error }) => error instanceof ListFenceError)) return undefined;
  const message = cannot(
    'write to',
    keyspace,
    'the key has a list that is too long for a new index. Try again, so that the write is checked against that index.',
  );
  const perReplica = attempts.map((attempt) => outcomeOf(attempt));
  return new StoreError('QUORUM_UNAVAILABLE', message, { perReplica });
}
