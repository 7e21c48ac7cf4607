import type { Cell } from '../../../replication/causality/cell.ts';
import { badInput, StoreError } from '../../../base/errors.ts';
import { termsOfCell } from '../../../replication/indexing/cell-terms.ts';
import { select, selectSkipped } from '../../../replication/indexing/selection.ts';
import { keyAt, strictTermsOf, termAt } from '../../../replication/indexing/terms.ts';
import { keyAfter } from '../../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { TimeoutRules } from '../request/request-plan.ts';
import type { Signer } from '../signing/signer.ts';
import { checkClaims, type ClaimPage } from '../unique/claim-check.ts';
import type { UniqueDeps } from '../unique/unique-writes.ts';
import type { IndexDifference, IndexVerification, VerifyArguments } from './index-api.ts';
import { catalogOf } from './index-lookup.ts';
import { callReachable, readState, type IndexRequest } from './index-status.ts';
import { mapWithPauses } from '../../../base/runtime/pauses.ts';
import type { Clock } from '../../../base/runtime/clock.ts';

export interface VerifyDeps extends UniqueDeps {
  readonly signer: Signer;
  readonly timeouts: TimeoutRules;
  readonly settings: { readonly pageRows: number };
}

/** The keys reveal missing entries. The two ranges of entries reveal extra ones. */
const phases = ['keys', 'skipped', 'values'] as const;

/** Follows the others for a unique index. It reads from quorums instead of each member. */
const claimsPhase = phases.length;

/** All replicas share one position, so the cursor does not grow with the cluster. */
interface Cursor {
  /** An index into `phases`, or `claimsPhase`. */
  readonly phase: number;
  /** The last key or entry position checked, or '' at the start of the phase. */
  readonly after: string;
}

interface PageRequest extends IndexRequest {
  readonly clock: Clock;
  readonly cursor: Cursor;
  readonly limit: number;
  /** Returns the terms that this release stores for a cell, and those that earlier ones do. Both are valid. */
  readonly termsOf: (cell: Cell) => readonly (readonly string[])[];
}

interface CheckedPage {
  readonly replica: GuardedReplica;
  readonly rows: readonly {
    readonly at: string;
    readonly key: string;
    readonly isWrong: boolean;
  }[];
  readonly exhausted: boolean;
}

const pageBytes = 1_048_576;

const noClaims: ClaimPage = {
  ...{ checked: 0, upTo: undefined },
  ...{ violations: [], unclaimedKeys: [], repairedKeys: [] },
};

/** Checks at most one page of each phase. */
export async function verifyPage(
  deps: VerifyDeps,
  request: IndexRequest,
  { after, repairClaims: repair = false }: VerifyArguments,
): Promise<IndexVerification> {
  const { signer, settings } = deps;
  const { keyspace, index } = request;
  const hasClaims = index.unique === true && index.isReady;
  if (repair && !hasClaims) {
    const message = `Cannot repair the claims of index "${index.name}": only a unique index that is READY has them.`;
    throw badInput(message, 'index', { value: index.name });
  }
  const binding = [keyspace.tenant, keyspace.storageName, repair ? 'repair' : 'verify', index.id];
  const start: Cursor =
    after === undefined
      ? { phase: repair ? claimsPhase : 0, after: '' }
      : (JSON.parse(signer.verify('cursor', binding, after, 'after')) as Cursor);
  const { cursor, ...compared } = await compareEntries(deps, request, start);
  const isDue = hasClaims && cursor.phase === claimsPhase;
  const page = { keyspace, index, after: cursor.after, limit: settings.pageRows, repair };
  const { upTo, ...claims } = !isDue
    ? noClaims
    : await checkClaims(deps, page).catch((error: unknown) => {
        // The result already says that it is incomplete.
        if (!repair && error instanceof StoreError && compared.uncheckedReplicas.length > 0)
          return noClaims;
        throw error;
      });
  const next = upTo === undefined ? cursor : { phase: claimsPhase, after: upTo };
  const hasNextPage = cursor.phase < claimsPhase || upTo !== undefined;
  return {
    ...compared,
    ...claims,
    checked: compared.checked + claims.checked,
    hasNextPage,
    endCursor: hasNextPage ? signer.sign('cursor', binding, JSON.stringify(next)) : undefined,
  };
}

/**
 * Compares cells with their entries on every member. One statement reads both, so concurrent writes cannot cause a
 * difference.
 */
async function compareEntries(deps: VerifyDeps, request: IndexRequest, start: Cursor) {
  const { coordinator, cluster, settings, timeouts } = deps;
  const { keyspace, index } = request;
  let cursor = start;
  const catalog = { ...catalogOf(keyspace), indexes: [index] };
  const termsOf = (cell: Cell) => [
    termsOfCell(catalog, cell),
    termsOfCell(catalog, cell, strictTermsOf),
  ];
  // Each step has its own deadline, so that a replica that hangs does not use up the time of the others.
  const nextStep = (): IndexRequest => ({
    ...request,
    ...deadlineIn(coordinator.clock, timeouts.requestMs),
  });
  const { members, unconfigured } = cluster;
  let replicas = await readyAmong(members, nextStep());
  const differences: IndexDifference[] = [];
  let checked = 0;
  while (cursor.phase < claimsPhase) {
    const page = {
      ...nextStep(),
      clock: coordinator.clock,
      cursor,
      termsOf,
      limit: settings.pageRows,
    };
    const pages = await callReachable(replicas, (replica) => checkPage(replica, page));
    const result = combine(pages, cursor);
    differences.push(...result.differences);
    checked += result.checked;
    cursor = result.next;
    replicas = pages.map(({ replica }) => replica);
    if (cursor.after !== '') break;
  }
  // An index that was dropped meanwhile loses its entries, which is not a difference.
  if (differences.length > 0) replicas = await readyAmong(replicas, nextStep());
  const isChecked = (id: string): boolean => replicas.some((replica) => replica.id === id);
  return {
    cursor,
    checked,
    differences: differences.filter(({ replica }) => isChecked(replica)),
    uncheckedReplicas: [...members.map(({ id }) => id), ...unconfigured].filter(
      (id) => !isChecked(id),
    ),
  };
}

async function readyAmong(
  replicas: readonly GuardedReplica[],
  request: IndexRequest,
): Promise<readonly GuardedReplica[]> {
  const results = await callReachable(replicas, async (replica) => {
    const { ready } = await readState(replica, request);
    return ready.includes(request.index.id) ? [replica] : [];
  });
  return results.flat();
}

/** Keeps the rows up to the earliest end of a page. The next call reads the others again. */
function combine(pages: readonly CheckedPage[], { phase }: Cursor) {
  const [end] = pages
    .flatMap(({ rows, exhausted }) => (exhausted ? [] : (rows.at(-1)?.at ?? [])))
    .sort(compareKeys);
  const problem = phases[phase] === 'keys' ? 'MISSING' : 'EXTRA';
  const differences: IndexDifference[] = [];
  let checked = 0;
  for (const { replica, rows } of pages) {
    const kept = rows.filter(({ at }) => end === undefined || compareKeys(at, end) <= 0);
    checked += kept.length;
    const wrongKeys = new Set(kept.flatMap(({ key, isWrong }) => (isWrong ? [key] : [])));
    for (const key of wrongKeys) differences.push({ replica: replica.id, key, problem });
  }
  const next = end === undefined ? { phase: phase + 1, after: '' } : { phase, after: end };
  return { differences, checked, next };
}

function checkPage(replica: GuardedReplica, request: PageRequest): Promise<CheckedPage> {
  return (phases[request.cursor.phase] === 'keys' ? checkKeys : checkEntries)(replica, request);
}

async function checkKeys(replica: GuardedReplica, request: PageRequest): Promise<CheckedPage> {
  const { keyspace, cursor, limit, termsOf, deadlineMs } = request;
  const { tenant, storageName } = keyspace;
  const { rows, exhausted } = await replica.readTerms(
    { tenant, storageName, after: cursor.after, limit, bytes: pageBytes },
    { deadlineMs },
  );
  const checked = mapWithPauses(request.clock, rows, ({ key, cell, terms }) => {
    const stored = new Set(terms);
    const isComplete = termsOf(cell).some((form) => form.every((term) => stored.has(term)));
    return { at: key, key, isWrong: !isComplete };
  });
  return { replica, rows: checked instanceof Promise ? await checked : checked, exhausted };
}

async function checkEntries(replica: GuardedReplica, request: PageRequest): Promise<CheckedPage> {
  const { keyspace, index, cursor, limit, termsOf, deadlineMs } = request;
  const { tenant, storageName } = keyspace;
  const range =
    phases[cursor.phase] === 'skipped'
      ? selectSkipped(index)
      : select(index, { allowsWords: true });
  const bounds = { from: cursor.after === '' ? range.from : keyAfter(cursor.after), to: range.to };
  const { cells, exhausted } = await replica.scan(
    { tenant, storageName, index: index.id, ...bounds, reverse: false, limit, bytes: pageBytes },
    { deadlineMs, forRepair: true },
  );
  const rows = mapWithPauses(request.clock, cells, ({ key: at, stored }) => ({
    at,
    key: keyAt(at),
    isWrong: !termsOf(stored.cell).some((form) => form.includes(termAt(at))),
  }));
  return { replica, rows: rows instanceof Promise ? await rows : rows, exhausted };
}
