import { StoreError } from '../../base/errors.ts';
import { compileRules, lookupKeyspaces } from '../../data/rules/compile.ts';
import { explainAccess, type AccessExplanation } from '../../data/rules/explain.ts';
import { JsonInput } from '../../data/rules/json-input.ts';
import type { Claims, Operation, Rule } from '../../data/rules/rule.ts';
import { policies } from '../../data/metadata/policies.ts';
import type { Caller, KeyRef } from '../../data/service/store.ts';
import { canAccessKeyspace } from '../tenancy/keyspace-patterns.ts';
import type { AccessDeps } from './access-deps.ts';
import { quorumLevelOf } from './lookups/lookup-reader.ts';
import { startUserRequest, UserRequest } from './user-request.ts';

export interface AccessQuestion extends KeyRef {
  readonly operation: Operation;
  readonly claims: Claims | undefined;
  /** JSON text. */
  readonly newValue: string | undefined;
  /** Draft rules to use instead of the saved ones. */
  readonly rules: readonly Rule[] | undefined;
}

/** The tools for those who write rules. */
export interface RuleAdministration {
  /** Throws the error that saving the rules in this keyspace would. */
  validate(caller: Caller, keyspace: string, rules: readonly Rule[]): Promise<void>;
  /** Explains the rules' decision for a user, on the stored value and on lookups that bypass the cache. */
  checkAccess(caller: Caller, question: AccessQuestion): Promise<AccessExplanation>;
}

export function createRuleAdministration(deps: AccessDeps): RuleAdministration {
  /** Returns the keyspace with the rules to check, once they are known to be valid. */
  async function withRules(caller: Caller, name: string, draft: readonly Rule[] | undefined) {
    const { keyspace } = await startUserRequest(deps, caller, name);
    const rules = draft ?? keyspace.rules ?? [];
    compileRules(rules, policies[keyspace.conflicts]);
    checkLookupAccess(caller, rules);
    return { ...keyspace, rules };
  }

  return {
    async validate(caller, name, rules) {
      await withRules(caller, name, rules);
    },
    async checkAccess(caller, { keyspace: name, key, operation, claims, ...question }) {
      const keyspace = await withRules(caller, name, question.rules);
      const request = new UserRequest(deps, { tenant: caller.tenant, claims }, keyspace);
      const options = { level: quorumLevelOf(keyspace) };
      const { entry } = await deps.unlimitedStore.get(caller, { keyspace: name, key }, options);
      const access = {
        ...{ operation, key, claims: request.claims, nowMs: request.nowMs },
        recordType: request.recordType,
        values: request.valuesOf(entry),
        newValue: question.newValue === undefined ? undefined : new JsonInput(question.newValue),
        lookup: request.lookup.bind(request),
      };
      return request.settle(
        () => explainAccess(request.rules, access),
        () => true,
      );
    },
  };
}

/**
 * Throws FORBIDDEN if the rules look up a keyspace that the caller cannot access. An ADMIN who is limited to some
 * keyspaces could otherwise read the others through a rule.
 */
export function checkLookupAccess(caller: Caller, rules: readonly Rule[] | undefined): void {
  if (caller.keyspaces === undefined || rules === undefined) return;
  for (const keyspace of lookupKeyspaces(compileRules(rules, { isLww: false }))) {
    if (canAccessKeyspace(caller, keyspace)) continue;
    const name = keyspace.slice(0, 64);
    throw new StoreError(
      'FORBIDDEN',
      `The rules look up keyspace "${name}", which this credential cannot access.`,
      { keyspace: name },
    );
  }
}
