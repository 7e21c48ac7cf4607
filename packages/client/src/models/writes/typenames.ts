/** Lets an application save an edited copy of what a query returned, although input types have no `__typename`. */
import { Kind, type ValueNode } from 'graphql';
import { selectedFields, type Request } from '../documents/selections.ts';
import {
  namedTypeOf,
  type Catalog,
  type Field,
  type Model,
  type Values,
} from '../schema/catalog.ts';

/** Returns the variables without `__typename` in records and embedded objects. A JSON field keeps its own. */
export function withoutTypenames(catalog: Catalog, request: Request): Values {
  const variables = { ...request.variables };
  const walk = (model: Model, fields: readonly Field[] | undefined, node?: ValueNode): void => {
    if (!fields) return;
    if (node?.kind === Kind.LIST) for (const item of node.values) walk(model, fields, item);
    if (node?.kind === Kind.OBJECT)
      for (const { name, value } of node.fields)
        walk(model, embeddedFields(model, fields, name.value), value);
    if (node?.kind === Kind.VARIABLE && node.name.value in variables)
      variables[node.name.value] = strip(model, fields, variables[node.name.value]);
  };
  for (const { name, node } of selectedFields(request)) {
    const model = catalog.root('mutation', name)?.model;
    const input = node.arguments?.find((argument) => argument.name.value === 'input');
    if (model) walk(model, model.shape.fields, input?.value);
  }
  return variables;
}

function strip(model: Model, fields: readonly Field[] | undefined, value: unknown): unknown {
  if (!fields || typeof value !== 'object' || value === null || 'toJSON' in value) return value;
  if (Array.isArray(value)) return value.map((item) => strip(model, fields, item));
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => name !== '__typename')
      .map(([name, member]) => [name, strip(model, embeddedFields(model, fields, name), member)]),
  );
}

function embeddedFields(model: Model, fields: readonly Field[], name: string) {
  const field = fields.find((other) => other.name === name);
  const type = field && namedTypeOf(field.type);
  return type?.kind === 'object' ? model.shape.objects[type.name] : undefined;
}
