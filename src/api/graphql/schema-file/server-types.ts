/** Prints the TypeScript types of a schema's models, for `server.ts`. */
import { isTypeDefinitionNode, Kind, type TypeDefinitionNode, type TypeNode } from 'graphql';
import { apiShapeOf } from '../../../data/models/aliases.ts';
import type { CompiledSchema, Field, FieldType, Model } from '../../../data/models/model.ts';
import { freeName, typeNameOf, typesOf } from '../../../data/models/names.ts';
import { typedApi, type TypedApi } from '../models/typed-api.ts';

const scalars: Readonly<Record<string, string>> = {
  Int: 'number',
  Float: 'number',
  Boolean: 'boolean',
  JSON: 'unknown',
};

const header = `// Generated from the schema file by Quorate. Do not edit.
import type * as quorate from 'quorate/server';

export type Resolvers = quorate.ModelResolvers<Schema>;
export type Triggers = quorate.QuorateTriggers<Schema>;
export type Models = quorate.QuorateModels<Schema, never>;`;
const headerNames = ['Schema', 'Resolvers', 'Triggers', 'Models'];

export function printServerTypes(compiled: CompiledSchema): string {
  const printer = new Printer(typedApi(compiled));
  const models = compiled.models.map((model) => printer.model(model));
  return `${[header, block('Schema', models), ...printer.definitions.values()].join('\n\n')}\n`;
}

function block(name: string, members: readonly string[]): string {
  return `export interface ${name} {\n${members.map((one) => `  ${one}\n`).join('')}}`;
}

function listOf(item: string): string {
  return item.includes(' ') ? `readonly (${item})[]` : `readonly ${item}[]`;
}

/** Its methods return a reference to a type, and define the type on first use. */
class Printer {
  readonly definitions = new Map<string, string>();
  readonly #api: TypedApi;
  readonly #nodes: ReadonlyMap<string, TypeDefinitionNode>;

  constructor(api: TypedApi) {
    this.#api = api;
    const nodes = api.document.definitions.filter(isTypeDefinitionNode);
    this.#nodes = new Map(nodes.map((node) => [node.name.value, node]));
  }

  model(model: Model): string {
    const name = typeNameOf(model);
    const { createInput, updateInput } = typesOf(model);
    const [, writes] = [...this.#api.writes].find(([one]) => typeNameOf(one) === name) ?? [];
    const own = ['readonly id: string;', ...this.#fields(model, apiShapeOf(model).fields)];
    const id = model.shape.derivedFrom ? '' : 'id: string, ';
    const members = {
      record: this.#define(name, (as) =>
        block(as, [...own, 'readonly _meta: quorate.RecordMeta;']),
      ),
      create: this.#named(createInput),
      update: this.#nodes.has(updateInput) ? this.#named(updateInput) : 'never',
      upsert: `[${id}input: ${writes ? this.#named(writes.upsertInput) : 'never'}]`,
      where: this.#listArgument(model, 'where'),
      orderBy: this.#listArgument(model, 'orderBy'),
    };
    const lines = Object.entries(members).map(([role, type]) => `    ${role}: ${type};\n`);
    return `${name}: {\n${lines.join('')}  };`;
  }

  #fields(model: Model, fields: readonly Field[]): readonly string[] {
    return fields.flatMap(({ name, type, isRequired, aliasOf }) =>
      aliasOf === undefined ? `readonly ${name}: ${this.#value(model, type, isRequired)};` : [],
    );
  }

  #value(model: Model, type: FieldType, isRequired: boolean): string {
    if (!isRequired) return `${this.#value(model, type, true)} | null`;
    if (type.kind === 'list') return listOf(this.#value(model, type.item, type.isItemRequired));
    if (type.kind === 'scalar') return scalars[type.name] ?? 'string';
    if (type.kind === 'enum') return this.#named(type.name);
    const fields = apiShapeOf(model).objects[type.name] ?? [];
    return this.#define(type.name, (as) => block(as, this.#fields(model, fields)));
  }

  #listArgument({ names }: Model, argument: string): string {
    let type = this.#api.document.definitions
      .flatMap((node) =>
        node.kind === Kind.OBJECT_TYPE_EXTENSION && node.name.value === 'Query'
          ? (node.fields ?? [])
          : [],
      )
      .find(({ name }) => name.value === names.many)
      ?.arguments?.find(({ name }) => name.value === argument)?.type;
    while (type && type.kind !== Kind.NAMED_TYPE) type = type.type;
    return type ? this.#named(type.name.value) : 'never';
  }

  #input(node: TypeNode): string {
    const type = node.kind === Kind.NON_NULL_TYPE ? node.type : node;
    const text =
      type.kind === Kind.LIST_TYPE ? listOf(this.#input(type.type)) : this.#named(type.name.value);
    return type === node ? `${text} | null` : text;
  }

  /** Refers to an input, an enum or a scalar that is passed in. */
  #named(name: string): string {
    const node = this.#nodes.get(name);
    if (node?.kind === Kind.ENUM_TYPE_DEFINITION) {
      const values = (node.values ?? []).map((one) => `'${one.name.value}'`);
      return this.#define(name, (as) => `export type ${as} = ${values.join(' | ')};`);
    }
    if (node?.kind !== Kind.INPUT_OBJECT_TYPE_DEFINITION)
      return name === 'DateTime' ? 'string | globalThis.Date' : (scalars[name] ?? 'string');
    const members = () =>
      (node.fields ?? []).map(({ name: { value: field }, type, defaultValue }) =>
        type.kind === Kind.NON_NULL_TYPE && !defaultValue
          ? `readonly ${field}: ${this.#input(type)};`
          : `readonly ${field}?: ${this.#input(type)} | undefined;`,
      );
    return this.#define(name, (as) => block(as, members()));
  }

  #define(name: string, print: (as: string) => string): string {
    const isTaken = (one: string) =>
      headerNames.includes(one) || (one !== name && this.#nodes.has(one));
    const as = freeName(name, isTaken);
    // The empty entry ends the recursion of a type that refers to itself.
    if (!this.definitions.has(name)) this.definitions.set(name, '').set(name, print(as));
    return as;
  }
}
