import { apiShapeOf, memberName } from '../../models/aliases.ts';
import type { ModelProblem } from '../../service/records/stored-data.ts';
import type { KeyspaceTarget } from './model-state.ts';

const copyRecords =
  'add a model with another name, and copy the records to it with "quorate export --columns" and "quorate import"';

/**
 * Refuses another `partitionBy` than the keyspace has, because the IDs of its records depend on it. A keyspace without a
 * model accepts any key, so it cannot gain one even if its model once had it.
 */
export function findPartitionChange(target: KeyspaceTarget): ModelProblem | undefined {
  const { name, model, existing } = target;
  const [before, after] = [existing?.model?.partitionBy, model?.shape.partitionBy];
  if (!model || !existing || before === after) return undefined;
  const { fields } = apiShapeOf(model);
  const nameOf = (member: string) => fields.find((field) => memberName(field) === member)?.name;
  const generateIds = after === undefined ? '' : ', whose option "--ignore id" generates new IDs';
  const otherWay = `${copyRecords}${generateIds}.`;
  if (before === undefined) {
    const subject = existing.model ? `Model "${name}"` : `Keyspace "${name}"`;
    const message = `${subject} already exists, and a push cannot add partitionBy to it. Its IDs may lack their prefixes.`;
    return { model: name, message, hint: `Remove "partitionBy", or ${otherWay}` };
  }
  const current = nameOf(before);
  const message = `Model "${name}" is partitioned by "${current ?? before}", and a push cannot change or remove that. Its IDs depend on that field.`;
  const keep =
    current === undefined
      ? `Keep the field and partitionBy: "${before}". To rename the field, use @renamed. Or`
      : `Write @model(partitionBy: "${current}"), or`;
  return { model: name, message, hint: `${keep} ${otherWay}` };
}
