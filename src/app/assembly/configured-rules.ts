import { StoreError } from '../../base/errors.ts';
import type { Rule } from '../../data/rules/rule.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import type { AssembledStore } from './store.ts';

interface ConfiguredRules {
  /** The tenant's name in the configuration, for the log. */
  readonly tenant: string;
  /** Undefined if the configuration does not manage the keyspace's rules. */
  readonly rules: readonly Rule[] | undefined;
  readonly overwriteRules: boolean;
}

/**
 * Applies the configured rules to an existing keyspace, or logs an error if they are not in force.
 *
 * Overwriting is opt-in, because a gateway that restarts with an outdated file would otherwise undo a fix that was made
 * through the API. Refusing to start is not an option: any tenant could then stop gateways by editing its own rules.
 */
export async function reconcileRules(
  { store, deps: { log } }: AssembledStore,
  existing: Keyspace,
  { tenant, rules, overwriteRules }: ConfiguredRules,
): Promise<void> {
  if (rules === undefined || serialize(rules) === serialize(existing.rules ?? [])) return;
  const subject = { tenant, keyspace: existing.name };
  if (!overwriteRules) {
    log.error(
      subject,
      `the configured access rules are not in force, because the keyspace has different ones; run "quorate rules set ${existing.name} FILE" with the configuration file, or set overwriteRules`,
    );
    return;
  }
  try {
    await store.updateKeyspace({ tenant: existing.tenant }, existing.name, { rules });
    log.warn(subject, 'replaced the access rules of a keyspace with the configured ones');
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'BAD_USER_INPUT') throw error;
    log.error(
      { ...subject, reason: error.message },
      'the configured access rules are not in force, because the keyspace rejected them',
    );
  }
}

function serialize(rules: readonly Rule[]): string {
  return JSON.stringify(rules.map(({ keys, allow, when }) => [keys, allow.toSorted(), when]));
}
