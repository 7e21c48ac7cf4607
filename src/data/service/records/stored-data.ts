import { hash } from 'node:crypto';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { range } from '../../../replication/coordinator/range/range.ts';
import { indexLimits } from '../../../replication/indexing/definition.ts';
import type { SchemaProblem } from '../../models/model.ts';
import { keyAfter, prefixBounds } from '../../../replication/placement/key-bounds.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { toEntryInTurn } from '../entry.ts';
import type { IndexInput } from '../../metadata/indexes/catalog-changes.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import type { Entry } from '../store.ts';
import { systemPlan } from '../../metadata/system/system-keyspace.ts';
import { heldTerms } from '../unique/held-terms.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

/** A reason why a model cannot be applied. */
export interface ModelProblem extends Pick<SchemaProblem, 'message' | 'hint'> {
  readonly model: string;
  /** The first records that have the problem. */
  readonly ids?: readonly string[];
  /** True if more records than `ids` may have it. */
  readonly hasMore?: boolean;
}

/** Returns why a stored value (JSON text) does not fit, or undefined if it does. */
export type RecordCheck = (value: string) => Pick<SchemaProblem, 'message' | 'hint'> | undefined;

export interface ScanDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  /** Called before each page is read. */
  readonly onPage: () => Promise<void>;
  /** On the monotonic clock. A scan starts no page after it, and reports only what it has found. */
  readonly untilMs?: number;
  /** The number of unique values to hold in memory. More values take more passes. Default: 250,000. */
  readonly maxValues?: number;
}

const pageRows = 500;
const maxIds = indexLimits.violations;
const passesPerSplit = 4;

/** Reads every record at a majority, and reports the first ones that fail the check. */
export async function findMisfits(
  deps: ScanDeps,
  keyspace: Keyspace,
  check: RecordCheck,
): Promise<ModelProblem | undefined> {
  const ids: string[] = [];
  let first: ReturnType<RecordCheck>;
  for await (const { key, live } of entriesOf(deps, keyspace)) {
    const versions = policies[keyspace.conflicts].merges ? live.slice(0, 1) : live;
    const misfit = versions.map(({ value }) => check(value ?? 'null')).find(Boolean);
    first ??= misfit;
    if (misfit && ids.push(key) > maxIds) break;
  }
  if (!first) return undefined;
  const message = `Stored records do not fit model "${keyspace.name}". In ${JSON.stringify(ids[0])}: ${first.message}`;
  return withIds({ model: keyspace.name, message, hint: first.hint }, ids);
}

/** Reports the first records that a new unique index would refuse. */
export async function findDuplicates(
  deps: ScanDeps,
  keyspace: Keyspace,
  index: IndexInput,
): Promise<ModelProblem | undefined> {
  const ids = new Set<string>();
  const passes = [{ modulus: 1, remainder: 0 }];
  for (const pass of passes) {
    if (ids.size > maxIds || (await scanShare(deps, { keyspace, index, ids, ...pass }))) continue;
    const { modulus, remainder } = pass;
    for (let part = 0; part < passesPerSplit; part++)
      passes.push({ modulus: modulus * passesPerSplit, remainder: remainder + part * modulus });
  }
  if (ids.size === 0) return undefined;
  const [cause, example] = index.accentInsensitiveFields
    ? ['ignoreAccents', '"Émile" and "emile"']
    : ['@caseInsensitive', '"Ada" and "ada"'];
  const [note, otherWay] = index.caseInsensitiveFields
    ? [` With ${cause}, ${example} are the same value.`, ` or leave out ${cause},`]
    : ['', ''];
  const message = `Stored records of model "${keyspace.name}" violate unique index "${index.name}": they share a value, or have one that is too long to index.${note}`;
  const hint = `Change or delete these records,${otherWay} and push again.`;
  return withIds({ model: keyspace.name, message, hint }, [...ids]);
}

interface Share {
  readonly keyspace: Keyspace;
  readonly index: IndexInput;
  /** Receives the offending keys. */
  readonly ids: Set<string>;
  /** The pass compares only the values whose hash leaves this remainder. */
  readonly remainder: number;
  readonly modulus: number;
}

/** Returns false if the share has too many values to hold. */
async function scanShare(deps: ScanDeps, share: Share): Promise<boolean> {
  const { keyspace, index, ids, modulus, remainder } = share;
  const { coordinator, maxValues = 250_000 } = deps;
  const constraints = { keyspace, indexes: [{ ...index, id: '' }] };
  const owners = new Map<string, string>();
  for await (const { key, cell } of entriesOf(deps, keyspace)) {
    const nowMs = coordinator.clock.nowMs();
    const held = withPauses(coordinator.clock, () => heldTerms(constraints, cell, nowMs));
    const { terms, skipped } = held instanceof Promise ? await held : held;
    if (skipped) ids.add(key);
    for (const { term, expiresAtMs } of terms.values()) {
      const digest = hash('sha256', term);
      if (expiresAtMs <= nowMs || parseInt(digest.slice(0, 8), 16) % modulus !== remainder)
        continue;
      const owner = owners.get(digest);
      if (owner === undefined) owners.set(digest, key);
      else ids.add(owner).add(key);
    }
    if (ids.size > maxIds) break;
    if (owners.size > maxValues) return false;
  }
  return true;
}

function withIds(problem: ModelProblem, ids: readonly string[]): ModelProblem {
  return { ...problem, ids: ids.slice(0, maxIds), hasMore: ids.length > maxIds };
}

async function* entriesOf(deps: ScanDeps, keyspace: Keyspace): AsyncGenerator<Entry> {
  const { coordinator, cluster, onPage, untilMs = Infinity } = deps;
  const { clock } = coordinator;
  let bounds = prefixBounds('');
  while (clock.monotonicMs() < untilMs) {
    await onPage();
    const placed = cluster.placeRange(keyspace, bounds);
    const request = { plan: systemPlan(clock, placed), limit: pageRows, reverse: false };
    const page = await range(coordinator, placed, request);
    for (const { key, cell } of page.rows) {
      const merging = toEntryInTurn(clock, { keyspace, key }, { cell, nowMs: clock.nowMs() });
      const entry = merging instanceof Promise ? await merging : merging;
      if (entry.live.length > 0) yield entry;
    }
    const last = page.upTo ?? page.rows.at(-1)?.key;
    if (!page.more || last === undefined) return;
    bounds = { ...bounds, from: keyAfter(last) };
  }
}
