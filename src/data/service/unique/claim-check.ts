import { visibleVersions, type Cell } from '../../../replication/causality/cell.ts';
import { range } from '../../../replication/coordinator/range/range.ts';
import { keyAt, positionOf } from '../../../replication/indexing/terms.ts';
import { keyAfter, prefixBounds } from '../../../replication/placement/key-bounds.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { ClaimFindings } from '../indexes/index-api.ts';
import type { Index, IndexViolation } from '../../metadata/indexes/index-record.ts';
import { callReachable } from '../indexes/index-status.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { systemPlan } from '../../metadata/system/system-keyspace.ts';
import { readCommitted } from '../transactions/prepare.ts';
import { claimIn, claimKey } from './claims.ts';
import { heldTerms, type HeldTerm } from './held-terms.ts';
import { claimExistingKey, type UniqueDeps } from './unique-writes.ts';
import { mapWithPauses, withPauses } from '../../../base/runtime/pauses.ts';

interface Subject {
  readonly keyspace: Keyspace;
  readonly index: Index;
}

export interface ClaimPage extends ClaimFindings {
  readonly checked: number;
  /** The last key that the page covers. Undefined at the end of the keyspace. */
  readonly upTo: string | undefined;
}

const maxConcurrentKeys = 16;
const callTimeoutMs = 5_000;
/** The entries of a term include those of expired and replaced values, so one key is not enough. */
const holderPage = { limit: 100, bytes: 1_048_576, reverse: false };

/**
 * Checks that each key of a page has the claims on its terms. A claim has one owner, so this finds at least one key of
 * every duplicate. With `repair`, it claims the terms that are free. Throws if a quorum is unavailable.
 */
export async function checkClaims(
  deps: UniqueDeps,
  request: Subject & { readonly after: string; readonly limit: number; readonly repair: boolean },
): Promise<ClaimPage> {
  const { rows, upTo } = await readPage(deps, request);
  const found = new Map<string, Finding>();
  await forEachLimited(rows, maxConcurrentKeys, async ({ key, cell }) => {
    if (await hasClaims(deps, request, { key, cell })) return;
    const finding = await examine(deps, request, key);
    if (finding) found.set(key, finding);
  });
  const violations: IndexViolation[] = [];
  const unclaimedKeys: string[] = [];
  const repairedKeys: string[] = [];
  // Repairs run one by one, because duplicates compete for the same locks.
  for (const { key } of rows) {
    const finding = found.get(key);
    if (!finding) continue;
    const plan = systemPlan(deps.coordinator.clock, deps.cluster.placeKey(request.keyspace, key));
    if (request.repair && !(await claimExistingKey(deps, { ...request, key, plan })))
      repairedKeys.push(key);
    else if (finding === 'unclaimed') unclaimedKeys.push(key);
    else violations.push(finding);
  }
  return { violations, unclaimedKeys, repairedKeys, checked: rows.length, upTo };
}

type Finding = IndexViolation | 'unclaimed';

/** Each term costs a read, so `limit` applies to the terms as well as the keys. */
async function readPage(
  { coordinator, cluster }: UniqueDeps,
  { after, limit, ...subject }: Subject & { readonly after: string; readonly limit: number },
) {
  const placed = cluster.placeScan(subject.keyspace, after === '' ? {} : { from: keyAfter(after) });
  const plan = systemPlan(coordinator.clock, placed);
  const page = await range(coordinator, placed, { plan, limit, reverse: false });
  let terms = 0;
  const counting = mapWithPauses(coordinator.clock, page.rows, ({ cell }) =>
    terms > limit ? terms : (terms += liveTerms(subject, cell, 0).terms.length),
  );
  const totals = counting instanceof Promise ? await counting : counting;
  const last = totals.findIndex((total) => total > limit);
  if (last >= 0) return { rows: page.rows.slice(0, last + 1), upTo: page.rows[last]?.key };
  return { rows: page.rows, upTo: page.more ? (page.upTo ?? page.rows.at(-1)?.key) : undefined };
}

/** A concurrent write can make this false, so `examine` must confirm it. */
async function hasClaims(
  deps: UniqueDeps,
  subject: Subject,
  { key, cell }: { readonly key: string; readonly cell: Cell },
): Promise<boolean> {
  const merging = currentTerms(deps, subject, cell);
  const { terms, skipped } = merging instanceof Promise ? await merging : merging;
  return !skipped && (await unclaimedAmong(deps, subject, { key, terms })).length === 0;
}

/**
 * Reads the key before and after its claims and the other holders. If it has not changed, it held its terms all that
 * time. If it has, it is skipped: a busy key would otherwise hold up the check.
 */
async function examine(
  deps: UniqueDeps,
  subject: Subject,
  key: string,
): Promise<Finding | undefined> {
  const { clock } = deps.coordinator;
  const cell = await readKey(deps, subject.keyspace, key);
  const merging = currentTerms(deps, subject, cell);
  const { terms, skipped } = merging instanceof Promise ? await merging : merging;
  if (skipped) return { key, reason: skipped.reason };
  const unclaimed = await unclaimedAmong(deps, subject, { key, terms });
  let duplicate: { held: HeldTerm; existingKey: string } | undefined;
  for (const held of unclaimed) {
    const existingKey = await findOtherHolder(deps, subject, { key, held });
    if (existingKey === undefined) continue;
    duplicate = { held, existingKey };
    break;
  }
  if (versionsOf(await readKey(deps, subject.keyspace, key)) !== versionsOf(cell)) return undefined;
  const nowMs = clock.nowMs();
  if (duplicate && duplicate.held.expiresAtMs > nowMs)
    return { key, existingKey: duplicate.existingKey };
  return unclaimed.some(({ expiresAtMs }) => expiresAtMs > nowMs) ? 'unclaimed' : undefined;
}

async function unclaimedAmong(
  deps: UniqueDeps,
  { keyspace }: Subject,
  { key, terms }: { readonly key: string; readonly terms: readonly HeldTerm[] },
): Promise<readonly HeldTerm[]> {
  const claims = await Promise.all(
    terms.map(async (held) =>
      claimIn(await readKey(deps, deps.claims.keyspace, claimKey(keyspace, held)), 0),
    ),
  );
  return terms.filter(({ expiresAtMs }, position) => {
    const claim = claims[position];
    return claim?.owner !== key || claim.expiresAtMs < expiresAtMs;
  });
}

/** Takes the candidates from the index entries, because the other key may lack its claim too. */
async function findOtherHolder(
  deps: UniqueDeps,
  subject: Subject,
  { key, held: { term } }: { readonly key: string; readonly held: HeldTerm },
): Promise<string | undefined> {
  const { clock } = deps.coordinator;
  const { keyspace, index } = subject;
  const from = positionOf(term, '');
  const request = { tenant: keyspace.tenant, storageName: keyspace.storageName, index: index.id };
  const pages = await callReachable(deps.cluster.members, (replica) =>
    replica.scan(
      { ...request, ...holderPage, ...prefixBounds(from) },
      { ...deadlineIn(clock, callTimeoutMs), forRepair: true },
    ),
  );
  const candidates = new Set(pages.flatMap(({ cells }) => cells.map((entry) => keyAt(entry.key))));
  candidates.delete(key);
  for (const other of candidates) {
    const merging = currentTerms(deps, subject, await readKey(deps, keyspace, other));
    const { terms } = merging instanceof Promise ? await merging : merging;
    if (terms.some((held) => held.term === term)) return other;
  }
  return undefined;
}

function currentTerms({ coordinator: { clock } }: UniqueDeps, subject: Subject, cell: Cell) {
  return withPauses(clock, () => liveTerms(subject, cell, clock.nowMs()));
}

function liveTerms({ keyspace, index }: Subject, cell: Cell, nowMs: number) {
  const { terms, skipped } = heldTerms({ keyspace, indexes: [index] }, cell, nowMs);
  return { terms: [...terms.values()].filter(({ expiresAtMs }) => expiresAtMs > nowMs), skipped };
}

async function readKey(deps: UniqueDeps, keyspace: Keyspace, key: string): Promise<Cell> {
  const placed = deps.cluster.placeKey(keyspace, key);
  const plan = systemPlan(deps.coordinator.clock, placed);
  return (await readCommitted(deps.intents, placed, plan)).cell;
}

function versionsOf(cell: Cell): string {
  return visibleVersions(cell)
    .map(({ writeId, writtenAtUs }) => `${writeId}@${writtenAtUs}`)
    .join();
}
