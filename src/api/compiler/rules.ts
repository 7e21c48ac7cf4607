import type { ConstValueNode } from 'graphql';
import { checkOperations, checkVariables, maxRules } from '../../data/rules/compile.ts';
import { compileCondition, parseCondition } from '../../data/rules/condition.ts';
import { RuleError } from '../../data/rules/rule-error.ts';
import type { Operation, Rule } from '../../data/rules/rule.ts';
import type { Declarations, ObjectDeclaration } from './declarations.ts';
import { stringArgument, type Directive } from './directives.ts';
import type { Problems } from './problems.ts';
import { checkReferences } from './rule-references.ts';
import type { Naming } from './stored-names.ts';
import { sourceOffset } from './string-offsets.ts';

interface Deps {
  readonly model: ObjectDeclaration;
  readonly declarations: Declarations;
  readonly isLww: boolean;
  readonly problems: Problems;
  /** Without it, conditions keep the names in the file. */
  readonly naming?: Naming;
}

/** Converts a model's `@allow` directives to the rules of its keyspace. */
export function readRules(deps: Deps): readonly Rule[] {
  const { model, problems } = deps;
  const directives = model.directives.filter(({ name }) => name === 'allow');
  const extra = directives[maxRules];
  if (extra) {
    const message = `${model.name} has too many rules: ${directives.length} (limit ${maxRules}).`;
    problems.add(extra.node, message, 'Combine conditions with ||.');
  }
  return directives.flatMap((directive) => readRule(directive, deps) ?? []);
}

function readRule(directive: Directive, deps: Deps): Rule | undefined {
  const to = directive.args.get('to');
  const when = stringArgument(directive, 'when');
  const rule = { keys: '**', allow: [...new Set(to?.value as readonly Operation[] | undefined)] };
  try {
    if (to) checkOperations(rule, deps);
  } catch (error) {
    if (!(error instanceof RuleError)) throw error;
    const { problem, hint = 'Write a list such as [READ, CREATE].' } = error;
    deps.problems.add(to?.node ?? directive.node, `Invalid rule: ${problem}`, hint);
  }
  if (!when) return rule;
  try {
    return { ...rule, when: readCondition(when, rule, deps) };
  } catch (error) {
    if (!(error instanceof RuleError)) throw error;
    const { problem, offset, hint = 'Write a CEL condition, such as "auth.sub == id".' } = error;
    deps.problems.add(sourceOffset(when.node, offset), `Invalid rule: ${problem}`, hint);
    return undefined;
  }
}

/** Returns the condition with stored names, and `key` in place of `id`. The pattern `{id}` would not match an ID with a slash. */
function readCondition(
  { value, node }: { readonly value: string; readonly node: ConstValueNode },
  rule: Rule,
  deps: Deps,
): string {
  const condition = compileCondition(value, ['id']);
  const edits = checkReferences(parseCondition(value), {
    ...deps,
    report: (offset, message, hint) => deps.problems.add(sourceOffset(node, offset), message, hint),
  });
  if (rule.allow.length > 0) checkVariables(rule, condition, deps);
  const text = edits
    .toSorted((a, b) => b.start - a.start)
    .reduce(
      (result, edit) => result.slice(0, edit.start) + edit.text + result.slice(edit.end),
      value,
    );
  // The new text can be longer, so it could exceed a limit.
  if (text !== value) compileCondition(text, []);
  return text;
}
