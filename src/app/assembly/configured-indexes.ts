import { isDeepStrictEqual } from 'node:util';
import type { IndexConfig } from '../../base/config/indexes.ts';
import { StoreError } from '../../base/errors.ts';
import { withTimeout } from '../../base/runtime/deadline.ts';
import { findIndex } from '../../data/service/indexes/index-lookup.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import type { AssembledStore } from './store.ts';

/** Long enough for the index of a new keyspace to be ready when the gateway starts serving. */
const buildWaitMs = 1_000;

interface ConfiguredIndex {
  /** The tenant's name in the configuration, for the log. */
  readonly tenant: string;
  readonly storedTenant: string;
  readonly keyspace: string;
  readonly index: IndexConfig;
}

/**
 * Creates a configured index unless the keyspace has one of that name.
 *
 * An index with other fields is never replaced: queries would fail during the rebuild, and gateways with different
 * files would keep undoing each other's work.
 */
export async function ensureIndex(
  assembled: AssembledStore,
  { tenant, storedTenant, keyspace, index }: ConfiguredIndex,
): Promise<void> {
  const { directory, indexBuilder, deps } = assembled;
  const current = await directory.find(storedTenant, keyspace);
  if (!current) return;
  const result = await addIndexIfAbsent(assembled, current, index);
  const subject = { tenant, keyspace, index: index.name };
  if (result.status === 'refused')
    deps.log.error({ ...subject, reason: result.reason }, 'cannot create a configured index');
  if (result.status === 'exists' && !isDeepStrictEqual(result.fields, index.fields))
    deps.log.warn(
      { ...subject, configured: index.fields, stored: result.fields },
      `the stored index has other fields than the configured one, and was kept; to replace it, run "quorate index drop ${keyspace} ${index.name}" and restart a gateway`,
    );
  const stored = findIndex(result.keyspace, index.name);
  if (stored && (stored.unique === true) !== (index.unique === true))
    deps.log.error(
      { ...subject, configured: index.unique === true, stored: stored.unique === true },
      `the stored index differs from the configured one in "unique", and was kept; to replace it, run "quorate index drop ${keyspace} ${index.name}" and restart a gateway`,
    );
  if (stored?.failure)
    deps.log.error(
      subject,
      `a configured ${stored.unique ? 'unique index is not enforced' : 'index cannot be queried'}, because its build failed; "quorate index list ${keyspace}" lists the keys to fix`,
    );
  if (result.keyspace !== current)
    await withTimeout(deps.clock, indexBuilder.build(result.keyspace), buildWaitMs);
}

type AddResult = { readonly keyspace: Keyspace } & (
  | { readonly status: 'added' }
  | { readonly status: 'exists'; readonly fields: readonly string[] }
  | { readonly status: 'refused'; readonly reason: string }
);

/** Records an index without building it, even during a restore. Other processes may add the same one concurrently. */
export async function addIndexIfAbsent(
  { indexes, directory }: AssembledStore,
  keyspace: Keyspace,
  index: IndexConfig,
  options?: { readonly isRestored: boolean },
): Promise<AddResult> {
  const existing = findIndex(keyspace, index.name);
  if (existing) return { status: 'exists', keyspace, fields: existing.fields };
  try {
    return { status: 'added', keyspace: await indexes.add(keyspace, index, options) };
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'BAD_USER_INPUT') throw error;
    const latest = await directory.reload(keyspace.tenant, keyspace.name);
    const winner = latest?.storageName === keyspace.storageName && findIndex(latest, index.name);
    return winner
      ? { status: 'exists', keyspace: latest, fields: winner.fields }
      : { status: 'refused', keyspace, reason: error.message };
  }
}
