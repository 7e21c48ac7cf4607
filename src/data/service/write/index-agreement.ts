import type { Sibling } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import {
  agreeOnDocument,
  hasAgreed,
  isFromQuorum,
} from '../../../replication/coordinator/find/agreement.ts';
import { isGlobalQuorum } from '../../../replication/coordinator/receipt.ts';
import type { Change } from '../../../replication/coordinator/write/change.ts';
import { StoreError } from '../../../base/errors.ts';
import { wildcard, type IndexDefinition } from '../../../replication/indexing/definition.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import { indexesNeedingAgreement, mayNeedAgreement } from '../indexes/index-lookup.ts';
import type { AppliedWrite, PreparedWrite } from './prepared-write.ts';

/**
 * Completes a write that a quorum has acknowledged, so that `find` at its level sees it. Throws WRITE_UNCERTAIN if it
 * cannot: the write is stored, but an index query may miss it.
 */
export async function agreeForIndexes<Written extends AppliedWrite>(
  deps: Deps,
  prepared: PreparedWrite,
  written: Written,
): Promise<Written> {
  const { key, change } = prepared;
  const { cell, held, receipt, raisedTo } = written;
  const { plan } = raisedTo ?? prepared;
  if (!needsAgreement(prepared, written)) return written;
  try {
    await agreeOnDocument(deps, key, { plan, cell, held });
    return written;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const message = `The write to keyspace "${key.keyspace}" is stored, but too few replicas responded in time to confirm that its indexes show it.`;
    throw new StoreError('WRITE_UNCERTAIN', message, {
      required: receipt.required,
      acknowledged: error.details['received'] ?? 0,
      writeId: change.writeId,
      perReplica: error.details['perReplica'] ?? [],
    });
  }
}

function needsAgreement(
  { keyspace, key, change, plan }: PreparedWrite,
  written: AppliedWrite,
): boolean {
  const { held, receipt, isRepeated } = written;
  if (!plan.scope && !isGlobalQuorum(receipt, key.replicationFactor)) return false;
  if (isRepeated) return mayNeedAgreement(keyspace, key);
  const indexes = indexesNeedingAgreement(keyspace, key);
  if (indexes.length === 0) return false;
  // A sloppy write that counted hints makes no promise to quorum reads either.
  if (plan.sloppy && held && !isFromQuorum(held)) return false;
  return !(held && hasAgreed(held)) && mayChangeTerms(change, written, indexes);
}

/** Compares only top-level members, because an edit below one can decide whether it is an object or a scalar. */
function mayChangeTerms(
  { merging }: Change,
  { cell, held }: AppliedWrite,
  indexes: readonly IndexDefinition[],
): boolean {
  if (!merging || merging.edits === 'PUT' || merging.edits.length === 0) return true;
  const members = indexes.flatMap(({ fields }) => fields.map(topMemberOf));
  if (!members.every((member) => member !== undefined) || members.includes(wildcard)) return true;
  const isIndexed = (path: string): boolean => members.includes(topMemberOf(path) ?? '');
  if (merging.edits.some(({ path }) => path === '' || isIndexed(path))) return true;
  if ((held?.cells ?? [cell]).some(({ siblings }) => siblings.some(isDeletedOrExpiring)))
    return true;
  // An update that finds the document expired clears it, which removes the indexed members.
  return cell.siblings.some((version) => !hasAnyMember(version, members));
}

function topMemberOf(path: string): string | undefined {
  return namesIn(path)[0];
}

/** Any edit can revive a document that was deleted or has expired elsewhere, with other members than it had there. */
function isDeletedOrExpiring({ value, expiresAtMs }: Sibling): boolean {
  return value === null || expiresAtMs !== undefined;
}

function hasAnyMember({ value }: Sibling, members: readonly string[]): boolean {
  const document: unknown = JSON.parse(value ?? 'null');
  return members.some((member) => Object.hasOwn(document ?? {}, member));
}
