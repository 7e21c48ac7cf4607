import { z } from 'zod';
import { asSentence, textOf } from '../../../base/errors.ts';
import { formatPath } from '../../../base/config/coerce.ts';
import { indexSchema } from '../../../base/config/indexes.ts';
import { validate } from '../../../base/config/validate.ts';
import { toIndexInput, type IndexInput } from '../../../replication/indexing/definition.ts';
import { fieldOptionsSchema } from '../../../data/metadata/keyspaces/keyspace-record.ts';
import type { Keyspace, KeyspaceSettings } from '../../../data/metadata/keyspaces/keyspace.ts';
import {
  usesCaseFolding,
  usesModelEvolution,
  usesModelSafeguards,
  type Definitions,
} from '../../../data/metadata/keyspaces/settings-fence.ts';
import { findIndexProblems } from '../indexes/index-problems.ts';
import { printable } from '../output/printable.ts';
import { InvalidBackup } from './record-checker.ts';
import type { BackupRecord } from './records.ts';

const indexesSchema = z.array(indexSchema.extend(fieldOptionsSchema.shape));

/** Returns the definitions to back up. IDs and build state belong to one cluster, so they are left out. */
export function indexesOf({ indexes = [] }: Keyspace): readonly IndexInput[] {
  return indexes.map(toIndexInput);
}

/** Returns true if a release without indexes would drop part of the record. */
export function usesIndexes(record: BackupRecord): boolean {
  if ('keyspace' in record) return (record.keyspace.indexes ?? []).length > 0;
  return 'tenant' in record && record.tenant.record.quota.indexes !== undefined;
}

export function usesUniqueIndexes(record: BackupRecord): boolean {
  return 'keyspace' in record && (record.keyspace.indexes ?? []).some(({ unique }) => unique);
}

/** An index can ignore case without a model, because the keyspace of a removed model keeps its indexes. */
export function foldsCase(
  settings: KeyspaceSettings,
  indexes: readonly IndexInput[] = [],
): boolean {
  return usesCaseFolding(settings) || indexes.some((index) => index.caseInsensitiveFields);
}

/** Returns true if a release without `@caseInsensitive` would compare the record's strings by their spelling. */
export function hasCaseFolding(record: BackupRecord): boolean {
  return 'keyspace' in record && foldsCase(record.keyspace.settings, record.keyspace.indexes);
}

/** Returns true if the record is a keyspace or a schema that needs format 11. */
export function hasModelEvolution(record: BackupRecord): boolean {
  return usesModelEvolution(definitionsIn(record));
}

/** Returns true if the record is a keyspace or a schema that needs format 12. */
export function hasModelSafeguards(record: BackupRecord): boolean {
  return usesModelSafeguards(definitionsIn(record));
}

function definitionsIn(record: BackupRecord): Definitions {
  if ('schema' in record) return { compiled: record.schema.compiled };
  if (!('keyspace' in record)) return {};
  const { settings, indexes } = record.keyspace;
  return { ...settings, indexes };
}

/** Throws `InvalidBackup` if the API would refuse a keyspace's indexes. */
export function checkIndexes(record: BackupRecord): void {
  if (!('keyspace' in record)) return;
  const { tenant, name, indexes = [] } = record.keyspace;
  const result = validate(indexesSchema, indexes);
  const [problem] = 'data' in result ? findIndexProblems(result.data) : result.problems;
  if (!problem) return;
  const reason = `${formatPath(['indexes', ...problem.path])}: ${textOf(asSentence(problem.message))}`;
  throw new InvalidBackup(
    printable(`The backup of keyspace ${tenant}/${name} cannot be restored. ${reason}`),
  );
}
