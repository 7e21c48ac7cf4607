/**
 * Derives from a model's READ rules a condition that every record visible to one user meets. Whatever is not understood
 * counts as true, so the result can include hidden records. It only guides the planner, and never grants access.
 */
import type { ASTNode } from '@marcbachmann/cel-js';
import { memoize } from '../../base/runtime/memoize.ts';
import type { FieldType, RecordShape } from '../models/model.ts';
import { recordTypeOf } from '../models/record-type.ts';
import { toProgram } from '../rules/cel/evaluate.ts';
import { isList, isMap, type Value } from '../rules/cel/values.ts';
import type { CompiledRule, RuleSet } from '../rules/compile.ts';
import { parseCondition } from '../rules/condition.ts';
import { evaluateRule } from '../rules/decide.ts';
import type { Claims } from '../rules/rule.ts';
import { Scope, type Requester } from '../rules/scope.ts';
import { isLookup, nodesOf, stringOf } from '../rules/syntax.ts';
import { collationOf } from './collation.ts';
import { idColumn, isKeyBound, type Column } from './conditions.ts';
import { everything, type Filter, type Scalar } from './query.ts';
import { publicShapeOf } from '../models/field-rules.ts';

export interface ImpliedFilters {
  readonly filter: Filter;
  /** The same without comparisons with constants, such as `value.isPublic`, which most records may meet. */
  readonly byClaims: Filter;
}

interface Derivation {
  readonly shape: RecordShape;
  readonly requester: Requester;
  readonly keepsConstants: boolean;
  readonly keepsId: boolean;
}

const nothing: Filter = { kind: 'or', filters: [] };
const unknownRecord = { key: undefined, captures: new Map(), value: undefined, newValue: null };

/** Returns undefined if the rules imply nothing. The result holds at any time, and whatever their lookups return. */
export function impliedFilters(
  all: RuleSet,
  shape: RecordShape,
  claims: Claims,
): ImpliedFilters | undefined {
  const rules = all.filter(({ allow }) => allow.includes('READ'));
  // The store narrows a scan by key patterns itself.
  if (rules.some(({ pattern }) => pattern.segments.length > 0)) return undefined;
  const requester = { claims, nowMs: 0, recordType: recordTypeOf(shape), lookup: () => undefined };
  // If the rules deny the whole model, a scan is FORBIDDEN. A plan of keys, or an empty one, would hide that error.
  const isNeverForbidden = rules.some(
    (rule) =>
      !rule.condition?.lookups.length &&
      !rule.condition?.variables.has('now') &&
      evaluateRule(rule, new Scope(requester), unknownRecord).verdict !== 'DENY',
  );
  const derive = (keepsConstants: boolean): Filter => {
    const derivation = { shape, requester, keepsConstants, keepsId: isNeverForbidden };
    return combine(
      'or',
      rules.map((rule) => implied(treeOf(rule), true, derivation)),
    );
  };
  const filter = derive(true);
  if (filter === everything || (filter === nothing && !isNeverForbidden)) return undefined;
  return { filter, byClaims: derive(false) };
}

/** Joins filters, and removes duplicates and the parts that cannot change the result. */
export function combine(kind: 'and' | 'or', parts: readonly Filter[]): Filter {
  const [neutral, decisive] = kind === 'and' ? [everything, nothing] : [nothing, everything];
  if (parts.includes(decisive)) return decisive;
  const flat = parts.flatMap((part) => (part.kind === kind ? part.filters : part));
  const filters = [...new Map(flat.map((part) => [JSON.stringify(part), part])).values()];
  return filters.length > 1 ? { kind, filters } : (filters[0] ?? neutral);
}

const treeOf = memoize(({ when = 'true' }: CompiledRule) => parseCondition(when));

/** Returns a filter that a record matches whenever the node evaluates to `result`. An error is neither result. */
function implied(node: ASTNode, result: boolean, derivation: Derivation): Filter {
  if (isKnown(node)) return evaluate(node, derivation) === result ? everything : nothing;
  const follow = (child: ASTNode): Filter => implied(child, result, derivation);
  switch (node.op) {
    case '!_':
      return implied(node.args, !result, derivation);
    case '&&':
    case '||':
      return combine((node.op === '&&') === result ? 'and' : 'or', node.args.map(follow));
    case '?:': {
      const [test, then, otherwise] = node.args;
      if (!isKnown(test)) return combine('or', [follow(then), follow(otherwise)]);
      return follow(evaluate(test, derivation) === true ? then : otherwise);
    }
    case '==':
    case '!=':
    case 'in':
      return (node.op !== '!=') === result ? comparison(node, derivation) : everything;
    default:
      return derivation.keepsConstants ? oneOf(columnOf(node, derivation), [result]) : everything;
  }
}

/** Returns the filter for operands that are equal, or of which the second contains the first. */
function comparison(
  { op, args: [left, right] }: ASTNode & { op: '==' | '!=' | 'in' },
  derivation: Derivation,
): Filter {
  const [known, other] = isKnown(left) ? [left, right] : [right, left];
  const column = isKnown(known) && columnOf(other, derivation);
  if (!column || !(derivation.keepsConstants || readsClaims(known))) return everything;
  const operand = evaluate(known, derivation);
  if (operand === undefined) return nothing;
  if (op !== 'in') return oneOf(column, [operand]);
  if (known === left) return containing(column, operand);
  if (isMap(operand)) return oneOf(column, [...operand.keys()]);
  return isList(operand) ? oneOf(column, operand) : nothing;
}

function oneOf(column: Column | undefined, operands: readonly Value[]): Filter {
  if (!column) return everything;
  if (operands.length === 0) return nothing;
  const values = operands.map((operand) => toScalar(column.type, operand));
  if (!values.every((value) => value !== undefined)) return everything;
  return { kind: 'in', path: [column.name], ...collationOf(column), values };
}

function containing(column: Column, operand: Value): Filter {
  const value = column.type.kind === 'list' ? toScalar(column.type.item, operand) : undefined;
  if (value === undefined) return everything;
  return { kind: 'has', path: [column.name], ...collationOf(column), value };
}

/** Returns undefined if a rule could find two values equal that an index keeps apart, as with times and decimals. */
function toScalar(type: FieldType, value: Value): Scalar | undefined {
  const name = type.kind === 'scalar' ? type.name : type.kind;
  if (name === 'ID' || name === 'String' || name === 'enum')
    return typeof value === 'string' && isKeyBound(value) ? value : undefined;
  if (name === 'Boolean') return typeof value === 'boolean' ? value : undefined;
  const number = typeof value === 'bigint' ? Number(value) : value;
  return name === 'Int' && Number.isSafeInteger(number) ? (number as number) : undefined;
}

function columnOf(node: ASTNode, { shape, keepsId }: Derivation): Column | undefined {
  if (node.op === 'id') return keepsId && node.args === 'key' ? idColumn : undefined;
  if (node.op !== '.' && node.op !== '[]') return undefined;
  const [parent, member] = node.args;
  if (parent.op !== 'id' || parent.args !== 'value') return undefined;
  const name = typeof member === 'string' ? member : stringOf(member);
  // A USER's query can use neither a private field nor its index.
  return publicShapeOf(shape).fields.find((field) => field.name === name);
}

const reads = (root: ASTNode, variables: readonly string[]): boolean =>
  nodesOf(root).some((node) => node.op === 'id' && variables.includes(node.args));

const readsClaims = memoize((node: ASTNode) => reads(node, ['auth']));

/** Reports whether the claims alone determine the node's value. */
const isKnown = memoize(
  (node: ASTNode) =>
    !reads(node, ['value', 'newValue', 'key', 'now']) && !nodesOf(node).some(isLookup),
);

const programOf = memoize((node: ASTNode) => toProgram(node));

/** Returns undefined for an error, such as a missing claim. */
function evaluate(node: ASTNode, { requester }: Derivation): Value | undefined {
  try {
    return programOf(node)(new Scope(requester), null);
  } catch {
    return undefined;
  }
}
