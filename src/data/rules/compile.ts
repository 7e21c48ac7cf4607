import { badInput, StoreError } from '../../base/errors.ts';
import { compileCondition, isReservedName, type Condition } from './condition.ts';
import { captureNames, parsePattern, type Pattern } from './pattern.ts';
import { RuleError } from './rule-error.ts';
import { operations, type Rule } from './rule.ts';

export interface CompiledRule extends Rule {
  readonly index: number;
  readonly pattern: Pattern;
  readonly condition: Condition | undefined;
}

export type RuleSet = readonly CompiledRule[];

export interface CompileOptions {
  /** Whether the keyspace uses LAST_WRITE_WINS, which has no consensus to check a write against the stored value. */
  readonly isLww: boolean;
}

export const maxRules = 100;

/** Throws BAD_USER_INPUT for the first invalid rule, with its index, the part, and the line and column in that part. */
export function compileRules(rules: readonly Rule[], options: CompileOptions): RuleSet {
  if (rules.length > maxRules)
    throw badInput(`Too many rules: ${rules.length} (limit ${maxRules}).`, 'rules', {
      limit: maxRules,
      value: rules.length,
    });
  return rules.map((rule, index) => compileRule(rule, index, options));
}

/** Returns the keyspaces that the rules look up. */
export function lookupKeyspaces(rules: RuleSet): ReadonlySet<string> {
  return new Set(rules.flatMap(({ condition }) => condition?.lookups ?? []));
}

/** Returns whether an earlier release could not compile the rules. Invalid rules are refused elsewhere. */
export function usesNewerConditions(rules: readonly Rule[] = []): boolean {
  try {
    return compileRules(rules, { isLww: false }).some(({ condition }) => condition?.isNewer);
  } catch (error) {
    if (error instanceof StoreError) return false;
    throw error;
  }
}

function compileRule(rule: Rule, index: number, options: CompileOptions): CompiledRule {
  const { keys, allow, when } = rule;
  const inPart = <T>(part: keyof Rule, compile: () => T): T => {
    try {
      return compile();
    } catch (error) {
      throw error instanceof RuleError ? locate(error, { rule, index, part }) : error;
    }
  };
  const pattern = inPart('keys', () => parsePattern(keys, isReservedName));
  inPart('allow', () => checkOperations(rule, options));
  const condition = inPart('when', () => {
    if (when === undefined) return undefined;
    const compiled = compileCondition(when, captureNames(pattern));
    checkVariables(rule, compiled, options);
    return compiled;
  });
  return { index, keys, allow, when, pattern, condition };
}

export function checkOperations({ allow }: Rule, { isLww }: CompileOptions): void {
  if (allow.length === 0 || !allow.every((operation) => operations.includes(operation)))
    throw new RuleError(`List at least one of ${operations.join(', ')}, and nothing else.`);
  if (isLww && allow.includes('CREATE') !== allow.includes('UPDATE'))
    throw new RuleError(
      'A LAST_WRITE_WINS keyspace cannot tell CREATE from UPDATE.',
      0,
      'Allow both in one rule, or use a SIBLINGS or MERGE keyspace.',
    );
}

export function checkVariables(
  { allow }: Rule,
  { variables }: Condition,
  options: CompileOptions,
): void {
  const [value, newValue] = [variables.get('value'), variables.get('newValue')];
  if (newValue !== undefined && !allow.includes('CREATE') && !allow.includes('UPDATE'))
    throw new RuleError(
      '"newValue" exists only in CREATE and UPDATE.',
      newValue,
      'Use "value" for the stored value.',
    );
  if (value === undefined) return;
  if (allow.every((operation) => operation === 'CREATE'))
    throw new RuleError(
      '"value" does not exist in CREATE.',
      value,
      'Use "newValue" for the value being written.',
    );
  if (options.isLww && allow.some((operation) => operation !== 'READ'))
    throw new RuleError(
      'A LAST_WRITE_WINS keyspace cannot check a write against the stored "value".',
      value,
      'Put the owner in the key, or use a SIBLINGS or MERGE keyspace.',
    );
}

function locate(
  { message, offset }: RuleError,
  { rule, index, part }: { rule: Rule; index: number; part: keyof Rule },
): StoreError {
  const lines = (part === 'allow' ? '' : (rule[part] ?? '')).slice(0, offset).split('\n');
  const [line, column] = [lines.length, (lines.at(-1)?.length ?? 0) + 1];
  const position = part === 'allow' ? '' : ` at line ${line}, column ${column}`;
  return new StoreError(
    'BAD_USER_INPUT',
    `Invalid rules[${index}].${part}${position}: ${message}`,
    {
      field: 'rules',
      rule: index,
      part,
      line,
      column,
      problem: message,
    },
  );
}
