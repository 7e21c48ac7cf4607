import { visibleVersions, type Cell } from '../../causality/cell.ts';
import { valueBytes } from '../../coordinator/range/page-fill.ts';
import { combineReceipts, type Receipt } from '../../coordinator/receipt.ts';
import { badInput } from '../../errors.ts';
import { toEntry } from '../entry.ts';
import { withLevel } from '../request/request-plan.ts';
import { afterUnlistedReads } from '../request/request-scope.ts';
import type { SessionManager } from '../sessions/session-manager.ts';
import type { Session } from '../sessions/session.ts';
import type { Call, Entry, GetManyResult, KeyRef } from '../store.ts';
import type { Dependents } from './prepare.ts';
import { runTransaction } from './run-transaction.ts';
import type { TransactDeps } from './transact.ts';
import { checkKeyCount, nameOf } from './transaction-keys.ts';
import { startTransactionScope, type TransactionScope } from './transaction-scope.ts';
import { prepareStep } from './transaction-step.ts';

type SnapshotDeps = TransactDeps & { readonly sessions: SessionManager };

/** The state of each key, by `nameOf`. */
type Pass = ReadonlyMap<string, { readonly cell: Cell; readonly receipt: Receipt }>;

/** After this many passes without agreement, the snapshot locks its keys. */
const maxPasses = 3;

export async function snapshot(
  deps: SnapshotDeps,
  { caller, options }: Call,
  args: { readonly keys: readonly KeyRef[] },
): Promise<GetManyResult> {
  checkKeyCount(args.keys.length, 'keys');
  if (args.keys.length === 0) throw badInput('Argument "keys" must not be empty.', 'keys');
  const keys = [...new Map(args.keys.map((ref) => [nameOf(ref, 'keys'), ref])).values()];
  const scope = await startTransactionScope(deps, caller, { keys, options, path: 'read' });
  const { pass, nowMs } = await readAtOneMoment(deps, scope, keys);
  const reads = args.keys.flatMap((ref) => {
    const found = pass.get(nameOf(ref, 'keys'));
    if (!found) return [];
    const { cell, receipt } = found;
    if (!options.omitValues) options.responseSize?.add(valueBytes(cell));
    return { entry: toEntry(scope.of(ref.keyspace).keyspace, ref.key, { cell, nowMs }), receipt };
  });
  const session = await deps.requests.fitSession(scope, sessionAfter(deps, scope, reads));
  const receipt = combineReceipts([...new Set(reads.map((read) => read.receipt))]);
  return deps.requests.finish(scope, session, {
    entries: reads.map(({ entry }) => entry),
    receipt: withLevel(scope.keyspace, scope.resolved, receipt),
  });
}

/** If two passes agree, no key changed between them. `nowMs` is then a time at which all keys had these versions. */
async function readAtOneMoment(
  deps: SnapshotDeps,
  scope: TransactionScope,
  keys: readonly KeyRef[],
): Promise<{ pass: Pass; nowMs: number }> {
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
  scope: TransactionScope,
  keys: readonly KeyRef[],
): Promise<Pass> {
  const reading = [...Map.groupBy(keys, ({ keyspace }) => keyspace)].map(async ([name, refs]) => {
    const { keyspace, resolved, session } = scope.of(name);
    const found = await reader.readMany(
      { keyspace, keys: refs.map(({ key }) => key) },
      { readOptions: { ...resolved, session } },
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
): Promise<{ pass: Pass; nowMs: number }> {
  await deps.intents.enable();
  const participants = keys.map(({ keyspace, key }) =>
    prepareStep(deps, scope.of(keyspace), { keyspace, key }),
  );
  let nowMs = 0;
  // By the time that the commit is acknowledged, a key may have been renewed.
  const dependents: Dependents = (_locked, lockedAtMs) => ((nowMs = lockedAtMs), []);
  const { plan } = scope.resolved;
  const result = await runTransaction(deps.intents, { participants, dependents, plan });
  const pass = new Map(
    keys.flatMap((ref, position) => {
      const state = result.keys[position];
      return state ? [[nameOf(ref, 'keys'), state] as const] : [];
    }),
  );
  return { pass, nowMs };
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
