import { visibleVersions, type Cell } from '../../../replication/causality/cell.ts';
import { countEntries } from '../records/shown-size.ts';
import { combineReceipts, type Receipt } from '../../../replication/coordinator/receipt.ts';
import { badInput } from '../../../base/errors.ts';
import { toEntry } from '../entry.ts';
import { withLevel } from '../request/request-plan.ts';
import { afterUnlistedReads } from '../request/request-scope.ts';
import type { SessionManager } from '../sessions/session-manager.ts';
import type { Session } from '../sessions/session.ts';
import type {
  Call,
  Entry,
  KeyRef,
  RequestArguments,
  ResponseSizeMeter,
  SnapshotArguments,
  SnapshotResult,
} from '../store.ts';
import type { LockedKey } from './participant.ts';
import type { Dependents } from './prepare.ts';
import { runTransaction } from './run-transaction.ts';
import { checkKeyCount, nameOf } from './transaction-keys.ts';
import { startTransactionScope, type TransactionScope } from './transaction-scope.ts';
import { prepareStep } from './transaction-step.ts';
import { withHold, type TransactDeps } from './with-hold.ts';
import { mapWithPauses } from '../../../base/runtime/pauses.ts';

type SnapshotDeps = TransactDeps & { readonly sessions: SessionManager };

interface SnapshotScope extends TransactionScope {
  /** Returns a meter for one pass over the keys. */
  readonly meterPass: () => ResponseSizeMeter | undefined;
}

type KeyState = { readonly cell: Cell; readonly receipt: Receipt };

/** The state of each key, by `nameOf`. */
type Pass = ReadonlyMap<string, KeyState>;

/** The keys had the states of `pass` at `nowMs`. */
interface Moment {
  readonly pass: Pass;
  readonly nowMs: number;
  readonly ticket?: string;
}

/** After this many passes without agreement, the snapshot locks its keys. */
const maxPasses = 3;

export async function snapshot(
  deps: SnapshotDeps,
  call: Call,
  args: RequestArguments<'snapshot'>,
): Promise<SnapshotResult> {
  checkKeyCount(args.keys.length, 'keys');
  if (args.keys.length === 0) throw badInput('Argument "keys" must not be empty.', 'keys');
  const keys = [...new Map(args.keys.map((ref) => [nameOf(ref, 'keys'), ref])).values()];
  const started = await startTransactionScope(deps, call, { keys, path: 'read' });
  const scope = {
    ...started,
    meterPass: passMeters(args.omitValues ? undefined : call.responseSize),
  };
  const { pass, nowMs, ticket } =
    (await readAndHold(deps, scope, { ...args, keys, isAbandoned: call.isAbandoned })) ??
    (await withHold(deps, { scope, keys, ticket: args.ticket }, (held) =>
      readAtOneMoment(held, scope, keys),
    ));
  const meter = scope.meterPass();
  const cells = args.keys.flatMap((ref) => {
    const found = pass.get(nameOf(ref, 'keys'));
    if (!found) return [];
    countEntries(meter, { keyspace: scope.of(ref.keyspace).keyspace, cell: found.cell });
    return { ...found, ref };
  });
  const merging = mapWithPauses(deps.coordinator.clock, cells, ({ ref, cell, receipt }) => ({
    entry: toEntry(scope.of(ref.keyspace).keyspace, ref.key, { cell, nowMs }),
    receipt,
  }));
  const reads = merging instanceof Promise ? await merging : merging;
  const session = await deps.requests.fitSession(scope, sessionAfter(deps, scope, reads));
  const receipt = combineReceipts([...new Set(reads.map((read) => read.receipt))]);
  return deps.requests.finish(scope, session, {
    entries: reads.map(({ entry }) => entry),
    receipt: withLevel(scope.keyspace, scope.resolved, receipt),
    ticket,
  });
}

/** Counts values as they arrive. The passes and the result have the same keys, so only the largest of them counts. */
function passMeters(responseSize: ResponseSizeMeter | undefined): SnapshotScope['meterPass'] {
  if (!responseSize) return () => undefined;
  let [paid, hiddenPaid] = [0, 0];
  return () => {
    let [total, hiddenTotal] = [0, 0];
    return {
      isForUser: responseSize.isForUser,
      add(bytes, hiddenBytes = 0) {
        total += bytes;
        hiddenTotal += hiddenBytes;
        if (total <= paid && hiddenTotal <= hiddenPaid) return;
        responseSize.add(Math.max(0, total - paid), Math.max(0, hiddenTotal - hiddenPaid));
        [paid, hiddenPaid] = [Math.max(paid, total), Math.max(hiddenPaid, hiddenTotal)];
      },
    };
  };
}

/** Returns undefined if the caller wants no hold or gets none. Keys that are not held are read while the others are. */
async function readAndHold(
  deps: SnapshotDeps,
  scope: SnapshotScope,
  request: SnapshotArguments & Pick<Call, 'isAbandoned'>,
): Promise<Moment | undefined> {
  const { keys, hold = [], ticket, isAbandoned, stepAside } = request;
  const names = new Set(hold.map((ref) => nameOf(ref, 'keys')));
  const { held, others } = Object.groupBy(keys, (ref) =>
    names.has(nameOf(ref, 'keys')) ? 'held' : 'others',
  );
  if (!held) return undefined;
  await deps.intents.enable();
  // The caller's previous hold would be in the way.
  await withHold(deps, { scope, keys, ticket }, () => Promise.resolve());
  const read = async (locked: readonly LockedKey[], nowMs: number): Promise<Moment> => {
    const pass = passOf(
      held,
      locked.map(({ before, receipt }) => ({ cell: before, receipt })),
    );
    if (!others) return { pass, nowMs };
    const rest = await readAtOneMoment(deps, scope, others);
    return { ...rest, pass: new Map([...pass, ...rest.pass]) };
  };
  const participants = checksOf(deps, scope, held);
  const { plan } = scope.resolved;
  const granted = await deps.holds.acquire(scope.caller, {
    participants,
    plan,
    ticket,
    isAbandoned,
    stepAside,
    read,
  });
  return granted && { ...granted.result, ticket: granted.ticket };
}

/** If two passes agree, no key changed between them. `nowMs` is then a time at which all keys had these versions. */
async function readAtOneMoment(
  deps: SnapshotDeps,
  scope: SnapshotScope,
  keys: readonly KeyRef[],
): Promise<Moment> {
  const { clock } = deps.coordinator;
  let previous = await readPass(deps, scope, keys);
  if (keys.length === 1 || !deps.intents.rules.readTwice)
    return { pass: previous, nowMs: clock.nowMs() };
  for (let passes = 1; passes < maxPasses; passes += 1) {
    const nowMs = clock.nowMs();
    const pass = await readPass(deps, scope, keys);
    if (haveSameVersions(previous, pass)) return { pass, nowMs };
    previous = pass;
  }
  return readLocked(deps, scope, keys);
}

async function readPass(
  { reader }: SnapshotDeps,
  scope: SnapshotScope,
  keys: readonly KeyRef[],
): Promise<Pass> {
  const responseSize = scope.meterPass();
  const reading = [...Map.groupBy(keys, ({ keyspace }) => keyspace)].map(async ([name, refs]) => {
    const { keyspace, resolved, session } = scope.of(name);
    const found = await reader.readMany(
      { keyspace, keys: refs.map(({ key }) => key) },
      { readOptions: { ...resolved, session }, responseSize },
    );
    return [...found].map(
      ([key, { entry, receipt }]) =>
        [nameOf({ keyspace: name, key }, 'keys'), { cell: entry.cell, receipt }] as const,
    );
  });
  return new Map((await Promise.all(reading)).flat());
}

/** Dots are not compared, because locking a key changes its dot and nothing else. */
function haveSameVersions(a: Pass, b: Pass): boolean {
  const versionsOf = (cell: Cell | undefined): string | undefined =>
    cell &&
    visibleVersions(cell)
      .map(({ writeId, writtenAtUs }) => `${writeId}@${writtenAtUs}`)
      .join();
  return [...a].every(([name, { cell }]) => versionsOf(cell) === versionsOf(b.get(name)?.cell));
}

/** Runs a transaction that only locks the keys. Its commit proves that it held all the locks at once. */
async function readLocked(
  deps: SnapshotDeps,
  scope: TransactionScope,
  keys: readonly KeyRef[],
): Promise<Moment> {
  await deps.intents.enable();
  const participants = checksOf(deps, scope, keys);
  let nowMs = 0;
  // By the time that the commit is acknowledged, a key may have been renewed.
  const dependents: Dependents = (_locked, lockedAtMs) => ((nowMs = lockedAtMs), []);
  const { plan } = scope.resolved;
  const result = await runTransaction(deps.intents, { participants, dependents, plan });
  return { pass: passOf(keys, result.keys), nowMs };
}

function checksOf(deps: SnapshotDeps, scope: TransactionScope, keys: readonly KeyRef[]) {
  return keys.map(({ keyspace, key }) => prepareStep(deps, scope.of(keyspace), { keyspace, key }));
}

function passOf(keys: readonly KeyRef[], states: readonly KeyState[]): Pass {
  return new Map(
    keys.flatMap((ref, position) => {
      const state = states[position];
      return state ? [[nameOf(ref, 'keys'), state] as const] : [];
    }),
  );
}

function sessionAfter(
  { sessions }: SnapshotDeps,
  scope: TransactionScope,
  reads: readonly { readonly entry: Entry; readonly receipt: Receipt }[],
): Session {
  if (scope.isListed) return sessions.afterReads(scope.session, reads, scope.resolved);
  return reads.reduce(
    (session, { entry }) =>
      afterUnlistedReads({ ...scope.of(entry.keyspace.name), session }, [entry]),
    scope.session,
  );
}
