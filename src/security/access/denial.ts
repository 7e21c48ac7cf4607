import { marked, phrase, StoreError, withoutStack } from '../../base/errors.ts';
import type { RuleSet } from '../../data/rules/compile.ts';
import { matchPattern } from '../../data/rules/pattern.ts';
import type { Operation } from '../../data/rules/rule.ts';
import type { Caller } from '../../data/service/store.ts';

/** A refused action. A write is not called CREATE or UPDATE, because that would reveal whether the key exists. */
export interface Denied {
  readonly action: keyof typeof operationsOf;
  /** Undefined for a range. */
  readonly key?: string | undefined;
  /** True for a query by index, which can return any key. */
  readonly isWholeKeyspace?: boolean;
  /** The stored name of the field whose own rules deny a write. */
  readonly field?: string | undefined;
  readonly advice?: string | undefined;
}

const operationsOf = {
  read: ['READ'],
  write: ['CREATE', 'UPDATE'],
  delete: ['DELETE'],
} as const satisfies Record<string, readonly Operation[]>;

const maxQuotedLength = 100;

/** Creates a FORBIDDEN error. Pass `rules` to list the ones that were tried. */
export function denialError(
  { caller, keyspace, rules }: { caller: Caller; keyspace: string; rules: RuleSet | undefined },
  denied: Denied,
): StoreError {
  const { action, key, advice, field } = denied;
  const sub = caller.claims?.['sub'];
  const user = typeof sub === 'string' ? `User ${quote(sub)}` : 'A visitor who has not signed in';
  const anyKey = denied.isWholeKeyspace === true ? 'any key' : 'any key of this range';
  const target = key === undefined ? anyKey : `key ${quote(key)}`;
  if (field !== undefined) {
    const message = phrase`${user} is not allowed to write field "${marked('field', field)}" of ${target} in keyspace "${keyspace}".${advice ? ` ${advice}` : ''}`;
    return withoutStack(
      () => new StoreError('FORBIDDEN', message, { keyspace, operation: action, key, field }),
    );
  }
  const sentences = [
    `${user} is not allowed to ${action} ${target} in keyspace "${keyspace}".`,
    advice,
    rules && describeTriedRules(rules, denied),
  ];
  const message = sentences.filter((sentence) => sentence !== undefined).join(' ');
  const details = { keyspace, operation: action, ...(key !== undefined && { key }) };
  return withoutStack(() => new StoreError('FORBIDDEN', message, details));
}

function describeTriedRules(rules: RuleSet, { action, key }: Denied): string {
  if (rules.length === 0) return 'The keyspace has no rules, so the USER role has no access to it.';
  const needed: readonly Operation[] = operationsOf[action];
  const tried = rules.filter(
    ({ allow, pattern }) =>
      allow.some((operation) => needed.includes(operation)) &&
      (key === undefined || matchPattern(pattern, key) !== undefined),
  );
  if (tried.length === 0) return `No rule for ${needed.join(' or ')} matches.`;
  const descriptions = tried.map(
    ({ index, keys, allow, when }) =>
      `rules[${index}] (${keys}: ${allow.join(', ')}${when === undefined ? '' : ` when ${when}`})`,
  );
  return `Tried ${descriptions.join(', ')}. Run "quorate rules check" for details.`;
}

function quote(text: string): string {
  const isLong = text.length > maxQuotedLength;
  return JSON.stringify(isLong ? `${text.slice(0, maxQuotedLength).toWellFormed()}…` : text);
}
