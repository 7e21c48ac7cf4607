import { isDeepStrictEqual } from 'node:util';
import { apiShapeOf, memberName } from '../../models/aliases.ts';
import type { ModelProblem } from '../../service/records/stored-data.ts';
import type { KeyspaceTarget } from './model-state.ts';

/**
 * Refuses another `partitionBy` than the keyspace has, because the IDs of its records depend on it. A keyspace without a
 * model accepts any key, so it cannot gain one even if its model once had it.
 */
export function findPartitionChange(target: KeyspaceTarget): ModelProblem | undefined {
  const { name, model, existing } = target;
  const [before, after] = [existing?.model?.partitionBy, model?.shape.partitionBy];
  if (!model || !existing || before === after) return undefined;
  if (!existing.model)
    return {
      model: name,
      message: `Keyspace "${name}" exists without a model, and a push cannot give it partitionBy. Its keys may lack their prefixes.`,
      hint: 'Remove "partitionBy". Or export the keyspace, drop it, push again, and import its records.',
    };
  const command = after === undefined ? 'quorate import' : 'quorate import --ignore id';
  const otherWay = `add a model with another name, and copy the records to it with "quorate export --columns" and "${command}".`;
  if (before === undefined)
    return {
      model: name,
      message: `Model "${name}" already exists, and a push cannot add partitionBy to it. Its records would need new IDs.`,
      hint: `Remove "partitionBy", or ${otherWay}`,
    };
  const current = apiShapeOf(model).fields.find((field) => memberName(field) === before)?.name;
  const keep =
    current === undefined
      ? 'Keep the field and partitionBy. To rename the field, use @renamed. Or'
      : `Write @model(partitionBy: "${current}"), or`;
  return {
    model: name,
    message: `Model "${name}" is partitioned by "${current ?? before}", and a push cannot change or remove that. Its IDs depend on that field.`,
    hint: `${keep} ${otherWay}`,
  };
}

/** Rules rely on the ID of every stored record being derived from the same fields. */
export function findDerivedIdChange({
  name,
  model,
  existing,
}: KeyspaceTarget): ModelProblem | undefined {
  const before = existing?.model?.derivedFrom;
  if (!model || !existing || isDeepStrictEqual(before, model.shape.derivedFrom)) return undefined;
  const { fields } = apiShapeOf(model);
  const current = before?.map(
    (member) => fields.find((field) => memberName(field) === member)?.name ?? member,
  );
  const keep = current ? `Keep @generated(from: ${JSON.stringify(current)})` : 'Remove "from"';
  return {
    model: name,
    message: `Keyspace "${name}" already exists, and a push cannot add, change or remove its @generated(from:). Its records would need new IDs.`,
    hint: `${keep}, or add a model with another name, and copy the records to it with "quorate export --columns" and "quorate import --ignore id".`,
  };
}
