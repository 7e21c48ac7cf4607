import type { ASTNode } from '@marcbachmann/cel-js';
import { namedTypeOf } from './field-types.ts';
import type { Model, RecordShape } from './model.ts';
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

/** Returns the `fieldKey` of each field that some rule reads without testing it with `has`. */
export function fieldsReadByRules(
  models: readonly Pick<Model, 'name' | 'shape' | 'rules'>[],
): ReadonlySet<string> {
  const shapes = new Map(models.map(({ name, shape }) => [name, shape]));
  const keys = models.flatMap(({ name, rules, shape }) =>
    [...rules, ...(shape.fieldRules ?? [])].flatMap(({ when }) =>
      when === undefined ? [] : fieldsReadBy(when, name, shapes),
    ),
  );
  return new Set(keys);
}

function fieldsReadBy(
  condition: string,
  model: string,
  shapes: ReadonlyMap<string, RecordShape>,
): readonly string[] {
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
  const keyOf = (node: ASTNode): readonly string[] => {
    const access = memberAccess(node);
    const holder = access && holderOf(access.parent);
    return holder ? [fieldKey(holder.shape.name, holder.type, access.name)] : [];
  };
  const nodes = nodesOf(parseCondition(condition));
  const tested = nodes.flatMap((node) =>
    node.op === 'call' && node.args[0] === 'has' ? node.args[1].flatMap(keyOf) : [],
  );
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
