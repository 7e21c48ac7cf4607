import { rulesSchema } from '../../../base/config/rules.ts';
import { formatPath } from '../../../base/config/coerce.ts';
import { StoreError } from '../../../base/errors.ts';
import { compileRules, lookupKeyspaces, type RuleSet } from '../../../data/rules/compile.ts';
import type { KeyspaceSettings } from '../../../data/metadata/keyspaces/keyspace.ts';
import { parseProviders } from '../../../security/tenancy/providers/provider.ts';
import { hasUserLimits, parseQuota } from '../../../security/tenancy/tenant-record.ts';
import { printable } from '../output/printable.ts';
import { InvalidBackup } from './record-checker.ts';
import type { BackupRecord } from './records.ts';

/** Returns true if a release without the USER role would drop or misread part of the record. */
export function usesUserFeatures(record: BackupRecord): boolean {
  if ('keyspace' in record) return hasRules(record.keyspace.settings);
  if ('apiKey' in record) return record.apiKey.record.role === 'USER';
  if (!('tenant' in record)) return false;
  const { identityProviders = [], quota } = record.tenant.record;
  return identityProviders.length > 0 || hasUserLimits(quota);
}

export function hasRules({ rules = [] }: KeyspaceSettings): boolean {
  return rules.length > 0;
}

/** Throws `InvalidBackup` if the API would refuse a record's rules, identity providers or quota. */
export function checkUserFeatures(record: BackupRecord): void {
  if ('keyspace' in record) {
    const { tenant, name, settings } = record.keyspace;
    checkPart(`keyspace ${tenant}/${name}`, () => compile(settings));
  }
  if ('tenant' in record) {
    const { identityProviders = [], quota } = record.tenant.record;
    checkPart(`tenant "${record.tenant.name}"`, () => {
      parseQuota(quota);
      parseProviders(identityProviders);
    });
  }
}

/** Returns the keyspaces that a keyspace's rules look up. */
export function lookupsOf(settings: KeyspaceSettings): readonly string[] {
  return [...lookupKeyspaces(compile(settings))];
}

function compile({ rules = [], model, conflicts }: KeyspaceSettings): RuleSet {
  const [issue] = rulesSchema.safeParse(rules).error?.issues ?? [];
  if (issue)
    throw new InvalidBackup(`Invalid ${formatPath(['rules', ...issue.path])}: ${issue.message}.`);
  const options = { isLww: conflicts === 'LAST_WRITE_WINS' };
  return [...compileRules(rules, options), ...compileRules(model?.fieldRules ?? [], options)];
}

function checkPart(label: string, check: () => unknown): void {
  try {
    check();
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof InvalidBackup)) throw error;
    const message = `The backup of ${label} cannot be restored. ${error.message}`;
    throw new InvalidBackup(printable(message), { cause: error });
  }
}
