import { Document, isScalar, visit } from 'yaml';
import type { Rule } from '../../../data/rules/rule.ts';
import { printable } from '../output/printable.ts';

/** A rule as the gateway returns it. */
export interface RuleData extends Omit<Rule, 'when'> {
  readonly when?: string | null | undefined;
}

export interface RuleResultData {
  readonly index: number;
  readonly rule: RuleData;
  readonly allowed: boolean;
  readonly error?: string | null | undefined;
  readonly lookups: readonly { keyspace: string; key: string; exists: boolean }[];
}

export const ruleFields = 'keys allow when';

/** Drops a null `when`, which a rules file does not accept. */
export function toRule({ keys, allow, when }: RuleData): Rule {
  return { keys, allow, ...(typeof when === 'string' && { when }) };
}

/** Formats rules as the YAML that `rules set` reads. */
export function formatRules(rules: readonly RuleData[]): string {
  const document = new Document(rules.map(toRule), { aliasDuplicateObjects: false });
  visit(document, {
    Seq(key, node) {
      node.flow = key === 'value';
    },
    // Only double quotes can hold escapes.
    Pair(_key, { value }) {
      if (!isScalar(value)) return;
      const text = String(value.value).replaceAll('\n', '');
      if (escapeLine(text) !== text) value.type = 'QUOTE_DOUBLE';
    },
  });
  const yaml = document.toString({
    lineWidth: 0,
    doubleQuotedAsJSON: true,
    flowCollectionPadding: false,
  });
  return yaml.split('\n').map(escapeLine).join('\n');
}

/** Also escapes the characters that `parseYaml` treats as accidents: Unicode spaces and U+FFFD. */
function escapeLine(line: string): string {
  return printable(line).replace(
    /[^\S ]|\ufffd/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Describes what each matching rule decided. */
export function formatRuleResults(results: readonly RuleResultData[]): string {
  if (results.length === 0) return '  No rule matches this key and operation.\n';
  const lines = results.flatMap(({ index, rule, allowed, error, lookups }) => [
    `  rules[${index}] ${rule.keys}: ${allowed ? 'allows' : 'does not allow'}`,
    ...(rule.when ? [`    when ${rule.when.trim().replace(/\s*\n\s*/g, ' ')}`] : []),
    ...lookups.map(
      ({ keyspace, key, exists }) =>
        `    looked up "${key}" in ${keyspace}: ${exists ? 'found' : 'not found'}`,
    ),
    ...(error ? [`    error: ${error}`] : []),
  ]);
  return lines.map((line) => `${printable(line)}\n`).join('');
}

export function describeRequest(operation: string, key: string, sub: unknown): string {
  const user = typeof sub === 'string' ? `user "${sub}"` : 'a visitor';
  return printable(`${operation} of "${key}" by ${user}`);
}
