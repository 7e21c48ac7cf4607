import type { Field, RecordShape } from '../../data/models/model.ts';
import { checkOperations, checkVariables, maxRules } from '../../data/rules/compile.ts';
import { compileCondition, parseCondition } from '../../data/rules/condition.ts';
import { RuleError } from '../../data/rules/rule-error.ts';
import type { Operation, Rule } from '../../data/rules/rule.ts';
import type { Declarations, ObjectDeclaration } from './declarations.ts';
import { stringArgument, type Directive } from './directives.ts';
import { schemaLimits } from './limits.ts';
import { checkCondition, type ConditionText } from './named-conditions.ts';
import type { Problems } from './problems.ts';
import { checkReferences } from './rule-references.ts';
import type { Naming } from './stored-names.ts';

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

/** Converts the `@allow` directives on a model's fields. */
export function readFieldRules(deps: Omit<Deps, 'isLww'>): Pick<RecordShape, 'fieldRules'> {
  const { model, naming, problems } = deps;
  const uses = [...model.stored.values()].flatMap(({ field, directives }) =>
    directives.flatMap((directive) => (directive.name === 'allow' ? { field, directive } : [])),
  );
  const extra = uses[schemaLimits.fieldRules];
  if (extra) {
    const message = `The fields of ${model.name} have too many rules: ${uses.length} (limit ${schemaLimits.fieldRules}).`;
    problems.add(
      extra.directive.node,
      message,
      'Move the fields that share a rule to an embedded type.',
    );
  }
  const fieldRules = uses.flatMap(({ field, directive }) => {
    const rule = readRule(directive, { ...deps, isLww: false });
    if (!rule) return [];
    const [reason, hint] = refusalOnField(rule, field) ?? refusalInModel(rule, model) ?? [];
    if (hint)
      problems.add(
        directive.node,
        `${model.name}.${field.name} cannot have this rule: ${reason}.`,
        hint,
      );
    return { field: naming?.member(model.name, field.name) ?? field.name, ...rule };
  });
  return fieldRules.length > 0 ? { fieldRules } : {};
}

type Refusal = readonly [reason: string, hint: string] | undefined;

function refusalOnField({ allow, when }: Rule, { isRequired, merge, setTo }: Field): Refusal {
  if (allow.includes('DELETE'))
    return [
      'DELETE applies to a whole record',
      'Use UPDATE, which also covers setting the field to null.',
    ];
  if (when === undefined)
    return [
      'without "when", it restricts nothing',
      'Add a condition. With when: "false", no user has access.',
    ];
  if (setTo && allow.some((operation) => operation !== 'READ'))
    return [`the gateway sets the field (@${setTo})`, 'Remove CREATE and UPDATE.'];
  if (!isRequired || !allow.includes('READ')) return undefined;
  const hint = merge
    ? `Keep the ${merge} in a model of its own.`
    : 'Remove the last "!" from its type.';
  return ['a hidden field reads as null, so it must be nullable', hint];
}

function refusalInModel({ allow }: Rule, { model }: ObjectDeclaration): Refusal {
  if (stringArgument(model, 'conflicts')?.value === 'LAST_WRITE_WINS')
    return ['with LAST_WRITE_WINS, every update replaces all fields', 'Use conflicts: MERGE.'];
  const resolve = stringArgument(model, 'resolve')?.value;
  return allow.includes('READ') && (resolve === 'LARGEST' || resolve === 'SMALLEST')
    ? [`resolve: ${resolve} would compare hidden values`, 'Use resolve: NEWEST.']
    : undefined;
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
  const source = deps.declarations.conditions.expand(when);
  return (
    source &&
    checkCondition(source, deps.problems, () => ({
      ...rule,
      when: readCondition(source, rule, deps),
    }))
  );
}

/** Returns the condition with stored names, and `key` in place of `id`. The pattern `{id}` would not match an ID with a slash. */
function readCondition({ text: value, locate }: ConditionText, rule: Rule, deps: Deps): string {
  const condition = compileCondition(value, ['id']);
  const edits = checkReferences(parseCondition(value), {
    ...deps,
    report: (offset, message, hint) => deps.problems.add(locate(offset), message, hint),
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
