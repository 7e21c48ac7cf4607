import { namedTypeOf } from '../../data/models/field-types.ts';
import type { Field, RecordShape } from '../../data/models/model.ts';
import type { Declarations, ObjectDeclaration } from './declarations.ts';
import { readGenerated } from './derived-ids.ts';
import { schemaLimits } from './limits.ts';
import { readPartition } from './partitions.ts';
import type { Problems } from './problems.ts';

const fieldsOf = ({ stored }: ObjectDeclaration): readonly Field[] =>
  [...stored.values()].map(({ field }) => field);

/** Reports embedded types that contain themselves or are nested too deeply. */
export function checkNesting({ objects }: Declarations, problems: Problems): void {
  /** The levels of embedded types below each finished type. */
  const heights = new Map<string, number>();
  const visit = (object: ObjectDeclaration, path: readonly string[]): number => {
    let height = 0;
    for (const { field, node } of object.stored.values()) {
      const inner = objects.get(namedTypeOf(field.type).name);
      if (!inner || inner.model) continue;
      if (path.includes(inner.name)) {
        const cycle = [...path.slice(path.indexOf(inner.name)), inner.name].join(' > ');
        const hint = 'Make it a model and store its ID, or use JSON.';
        problems.add(node.type, `The embedded type ${inner.name} contains itself: ${cycle}.`, hint);
        continue;
      }
      const isTooDeep = path.length + (heights.get(inner.name) ?? 0) > schemaLimits.depth;
      if (isTooDeep) {
        const message = `Embedded types are nested too deeply (limit ${schemaLimits.depth} levels).`;
        problems.add(node.type, message, 'Flatten the types, or use JSON.');
        continue;
      }
      height = Math.max(
        height,
        1 + (heights.get(inner.name) ?? visit(inner, [...path, inner.name])),
      );
    }
    heights.set(object.name, height);
    return height;
  };
  for (const object of objects.values()) if (object.model) visit(object, [object.name]);
}

/** Returns a model's fields, with the enums and embedded types that they use. */
export function shapeOf(
  model: ObjectDeclaration,
  declarations: Declarations,
  problems: Problems,
): RecordShape {
  const fields = fieldsOf(model);
  const enums = new Map<string, readonly string[]>();
  const objects = new Map<string, readonly Field[]>();
  const queue = [...fields];
  let members = fields.length;
  for (const field of queue) {
    const { name } = namedTypeOf(field.type);
    if (enums.has(name) || objects.has(name)) continue;
    const values = declarations.enums.get(name)?.values;
    const object = declarations.objects.get(name);
    members += values?.size ?? object?.stored.size ?? 0;
    if (members > schemaLimits.shapeMembers) {
      const message = `${model.name} and its embedded types have too many fields and enum values (limit ${schemaLimits.shapeMembers}).`;
      problems.add(model.node.name, message, 'Split the model, or use String for a large enum.');
      break;
    }
    if (values) enums.set(name, [...values.keys()]);
    else if (object) {
      objects.set(name, fieldsOf(object));
      queue.push(...fieldsOf(object));
    }
  }
  return {
    name: model.name,
    fields,
    enums: Object.fromEntries(enums),
    objects: Object.fromEntries(objects),
    ...readGenerated(model, problems),
    ...readPartition(model, problems),
  };
}
