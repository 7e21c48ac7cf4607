import { type GraphQLSchema, assertInputObjectType } from 'graphql';
import { z } from 'zod';
import { formatDefault } from './graphql.ts';
import { joinBlocks, renderTable } from './markdown.ts';

type JsonSchema = z.core.JSONSchema.JSONSchema;

interface Setting {
  readonly path: string;
  readonly schema: JsonSchema;
  readonly isRequired: boolean;
}

/**
 * Renders one table for the top-level settings and one for each block. Keyspace settings take their descriptions and
 * defaults from `CreateKeyspaceInput`. Throws if a setting has no description.
 */
export function renderSettings(configSchema: z.ZodType, graphqlSchema: GraphQLSchema): string {
  const keyspaceFields = assertInputObjectType(
    graphqlSchema.getType('CreateKeyspaceInput'),
  ).getFields();
  const toRow = ({ path, schema, isRequired }: Setting): string[] => {
    const field = keyspaceFields[/^keyspaces\[\]\.(\w+)$/.exec(path)?.[1] ?? ''];
    const description = schema.description ?? field?.description;
    if (!description) throw new Error(`Setting "${path}" has no description. Add .describe().`);
    const defaultValue = field ? formatDefault(field) : formatJson(schema.default);
    return [`\`${path}\``, formatType(schema), isRequired ? 'required' : defaultValue, description];
  };
  const render = (settings: readonly Setting[]): string =>
    renderTable(['Setting', 'Type', 'Default', 'Description'], settings.map(toRow));

  const root = z.toJSONSchema(configSchema, { io: 'input', unrepresentable: 'any' });
  const topLevel = listChildren(root, '');
  return joinBlocks(
    '## General',
    render(topLevel.filter((setting) => !isBlock(setting))),
    ...topLevel
      .filter(isBlock)
      .flatMap((block) => [`## ${block.path}`, block.schema.description, render(flatten(block))]),
  );
}

/** Returns the properties of an object, or of the items of a list. */
function listChildren(schema: JsonSchema, path: string): readonly Setting[] {
  if (schema.items) return listChildren(schema.items as JsonSchema, `${path}[]`);
  return Object.entries(schema.properties ?? {}).map(([name, child]) => ({
    path: path === '' ? name : `${path}.${name}`,
    schema: child as JsonSchema,
    isRequired: schema.required?.includes(name) ?? false,
  }));
}

function isBlock({ schema, path }: Setting): boolean {
  return listChildren(schema, path).length > 0;
}

/** Lists the settings below `block`. A nested block gets its own row if it has a description. */
function flatten(block: Setting): readonly Setting[] {
  return listChildren(block.schema, block.path).flatMap((child) => [
    ...(isBlock(child) && child.schema.description === undefined ? [] : [child]),
    ...flatten(child),
  ]);
}

function formatType(schema: JsonSchema): string {
  const { type, items, additionalProperties: values, minimum, exclusiveMinimum, maximum } = schema;
  if (schema.enum) return schema.enum.map((value) => `\`${String(value)}\``).join(', ');
  if (items) return `list (${formatType(items as JsonSchema)})`;
  if (schema.properties) return 'object';
  if (values)
    return (values as JsonSchema).anyOf ? 'map' : `map (${formatType(values as JsonSchema)})`;
  if (maximum === undefined) return String(type);
  if (minimum !== undefined) return `${String(type)}, ${minimum} to ${maximum}`;
  return `${String(type)}, above ${String(exclusiveMinimum)} and at most ${maximum}`;
}

function formatJson(value: unknown): string {
  if (value === undefined) return '';
  return `\`${typeof value === 'string' ? value : JSON.stringify(value)}\``;
}
