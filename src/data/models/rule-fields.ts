import type { ASTNode } from '@marcbachmann/cel-js';
import { namedTypeOf } from './field-types.ts';
import type { Field, Model, RecordShape } from './model.ts';
import { parseCondition } from '../rules/condition.ts';
import { nodesOf, stringOf } from '../rules/syntax.ts';

/** An object inside a model's records, or the record itself. */
interface Holder {
  readonly shape: RecordShape;
  readonly type: string;
}

/** Identifies a field within the records of a model. */
export function fieldKey(model: string, type: string, field: string): string {
  return `${model} ${type}.${field}`;
}

type RuledModels = readonly Pick<Model, 'name' | 'shape' | 'rules'>[];
type Condition = ReturnType<typeof readCondition>;

/** Returns the `fieldKey` of each field that some rule reads without testing it with `has`. */
export function fieldsReadByRules(models: RuledModels): ReadonlySet<string> {
  return new Set(conditionsOf(models).flatMap(fieldsReadBy));
}

/** Returns the models for which a rule could distinguish a stored default from a missing member. */
export function modelsWithTestedDefaults(models: RuledModels): ReadonlySet<string> {
  return new Set(conditionsOf(models).flatMap(defaultsTestedBy));
}

function conditionsOf(models: RuledModels): readonly Condition[] {
  const shapes = new Map(models.map(({ name, shape }) => [name, shape]));
  return models.flatMap(({ name, rules, shape }) =>
    [...rules, ...(shape.fieldRules ?? [])].flatMap(({ when }) =>
      when === undefined ? [] : readCondition(when, name, shapes),
    ),
  );
}

function readCondition(condition: string, model: string, shapes: ReadonlyMap<string, RecordShape>) {
  const holderOf = (node: ASTNode): Holder | undefined => {
    const shape = shapes.get(recordName(node, model) ?? '');
    if (shape) return { shape, type: shape.name };
    const access = memberAccess(node);
    const parent = access && holderOf(access.parent);
    if (!parent) return undefined;
    const fields = parent.shape.objects[parent.type] ?? parent.shape.fields;
    const field = fields.find(({ name }) => name === access.name);
    const type = field && namedTypeOf(field.type);
    return type?.kind === 'object' ? { shape: parent.shape, type: type.name } : undefined;
  };
  const nodes = nodesOf(parseCondition(condition));
  const tests = nodes.flatMap((node) =>
    node.op === 'call' && node.args[0] === 'has' ? node.args[1] : [],
  );
  return { nodes, tests, holderOf };
}

function defaultsTestedBy({ nodes, tests, holderOf }: Condition): readonly string[] {
  const hasDefault = ({ defaultValue = 'null' }: Field) => defaultValue !== 'null';
  const tested = tests.flatMap(nodesOf).flatMap((node) => {
    const access = memberAccess(node);
    const holder = access && holderOf(access.parent);
    const fields = holder && (holder.shape.objects[holder.type] ?? holder.shape.fields);
    return holder && fields?.some((one) => one.name === access.name && hasDefault(one))
      ? holder
      : [];
  });
  // Any use of an object can see all its members, except selecting one or comparing the object with null.
  const narrow = nodes.flatMap((node) =>
    (node.op === '==' || node.op === '!=') && node.args.some(({ op }) => op === 'value')
      ? node.args
      : (memberAccess(node)?.parent ?? []),
  );
  const whole = nodes
    .flatMap((node) =>
      narrow.includes(node) || tests.includes(node) ? [] : (holderOf(node) ?? []),
    )
    .filter(({ shape, type }) =>
      [type === shape.name ? shape.fields : [], ...Object.values(shape.objects)]
        .flat()
        .some(hasDefault),
    );
  return [...tested, ...whole].map(({ shape }) => shape.name);
}

function fieldsReadBy({ nodes, tests, holderOf }: Condition): readonly string[] {
  const keyOf = (node: ASTNode): readonly string[] => {
    const access = memberAccess(node);
    const holder = access && holderOf(access.parent);
    return holder ? [fieldKey(holder.shape.name, holder.type, access.name)] : [];
  };
  const tested = tests.flatMap(keyOf);
  return nodes.flatMap(keyOf).filter((key) => !tested.includes(key));
}

/** Returns the model's name if the node is a whole record. */
function recordName(node: ASTNode, model: string): string | undefined {
  if (node.op === 'id') return ['value', 'newValue'].includes(node.args) ? model : undefined;
  return node.op === 'call' && node.args[0] === 'get' ? stringOf(node.args[1][0]) : undefined;
}

function memberAccess(node: ASTNode): { parent: ASTNode; name: string } | undefined {
  if (node.op === '.') return { parent: node.args[0], name: node.args[1] };
  if (node.op !== '[]') return undefined;
  const name = stringOf(node.args[1]);
  return name === undefined ? undefined : { parent: node.args[0], name };
}
