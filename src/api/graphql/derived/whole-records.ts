/**
 * Makes a document return whole records. A revision describes a whole record, so a client that kept only some fields of
 * a newer revision would have to mix revisions, and could not place the record in other lists.
 */
import {
  getNamedType,
  Kind,
  parse,
  TypeInfo,
  visit,
  visitWithTypeInfo,
  type DocumentNode,
  type FieldNode,
  type GraphQLObjectType,
  type OperationDefinitionNode,
  type SelectionNode,
} from 'graphql';
import { memoize } from '../../../base/runtime/memoize.ts';
import { apiShapeOf } from '../../../data/models/aliases.ts';
import { namedTypeOf } from '../../../data/models/field-types.ts';
import type { Field, Model } from '../../../data/models/model.ts';
import { besideRecord, freeName, typeNameOf, typesOf } from '../../../data/models/names.ts';
import { rootFieldsOf } from '../documents/selected-fields.ts';
import { fragmentsOf } from '../execution/compiled-document.ts';
import { summaryFields } from '../models/queries/fields.ts';
import { writeNamesOf } from '../models/writes/write-names.ts';
import type { TenantSchema } from '../tenant-schemas/tenant-schema.ts';
import { optionalMeta, type MetaByType } from './members.ts';
import type { Step } from './step.ts';

const roles = ['meta', 'connection', 'edge', 'payload', 'event'] as const;

const errorFields = 'code message field fields { path message } retryable outcome retryAfterMs';

/** The meaning of a generated type. */
interface Scope {
  readonly role: 'record' | 'batch' | (typeof roles)[number];
  readonly model: Model;
}

const scopesOf = memoize(({ compiled, base }: TenantSchema['served']) => {
  const scopes = new Map<string | undefined, Scope>();
  for (const [model, { batchPayload, result }] of writeNamesOf(compiled, base)) {
    scopes.set(batchPayload, { role: 'batch', model }).set(result, { role: 'payload', model });
    const types = typesOf(model);
    scopes.set(typeNameOf(model), { role: 'record', model });
    for (const role of roles) scopes.set(types[role], { role, model });
  }
  return scopes;
});

export const withWholeRecords: Step = (operation, { records, meta = new Map<string, []>() }) => {
  if (!records) return operation;
  const { document: source, models } = operation;
  const scopes = scopesOf(models.served);
  const key = `records ${[...meta].filter(([type]) => scopes.has(type)).join(' ')}`;
  const document = models.derive(source, key, () => new Extender(source, models, meta).extend());
  models.measureAs(document, source);
  return { ...operation, document };
};

/** Extends one valid document. */
class Extender {
  readonly #source: DocumentNode;
  readonly #models: TenantSchema;
  /** The fields of `_meta` to select, as `Task.context`. */
  readonly #meta: Set<string>;
  readonly #aliases = new Set<string>();
  /** The name of each model's added fragment. */
  readonly #fragments = new Map<Model, string>();

  constructor(source: DocumentNode, models: TenantSchema, meta: MetaByType) {
    this.#source = source;
    this.#models = models;
    this.#meta = new Set(
      [...meta].flatMap(([type, names]) => names.map((name) => `${type}.${name}`)),
    );
    visit(source, {
      Field: ({ alias, name }) => {
        if (alias && alias.value !== name.value) this.#aliases.add(alias.value);
      },
    });
  }

  extend(): DocumentNode {
    const scopes = scopesOf(this.#models.served);
    const types = new TypeInfo(this.#models.schema);
    const leave = (node: FieldNode): FieldNode | undefined => {
      const parent = scopes.get(types.getParentType()?.name);
      if (parent?.role === 'meta') this.#meta.add(`${typeNameOf(parent.model)}.${node.name.value}`);
      const scope = scopes.get(getNamedType(types.getType())?.name);
      const { selectionSet } = node;
      if (!scope || !selectionSet) return undefined;
      const added = parseSelections(this.#additionsTo({ selectionSet }, scope));
      const selections = [...selectionSet.selections, ...added];
      return { ...node, selectionSet: { ...selectionSet, selections } };
    };
    const { kind, definitions } = visit(
      this.#source,
      visitWithTypeInfo(types, { Field: { leave } }),
    );
    const fragments = [...this.#fragments].flatMap(([model, name]) =>
      definitionsOf(`fragment ${name} on ${typeNameOf(model)} { ${this.#record(model)} }`),
    );
    return { kind, definitions: [...definitions, ...fragments] };
  }

  #additionsTo(node: Selecting, { role, model }: Scope): string {
    const identity = ['id', 'revision'];
    switch (role) {
      case 'meta':
        return '';
      case 'record':
        return this.#spread(model);
      case 'connection':
        return this.#additionsToConnection(node, model);
      case 'edge':
        return `${this.#fields('cursor')} ${alwaysSelects(node, ['node']) ? '' : this.#holder(model, 'node')}`;
      case 'payload':
        return `${this.#fields(...identity.map((name) => besideRecord(model, name)))} ${this.#holder(model)}`;
      case 'batch': {
        const names = ['index', 'id', 'error'].map((one) => `${one}: ${besideRecord(model, one)}`);
        const results = `${this.#fields('results')} { ${this.#additionsTo(node, { role: 'payload', model })} }`;
        return `${results} quorate_outcomes: results { ${names.join()} { ${errorFields} } }`;
      }
      case 'event': {
        const { changed, left } = typesOf(model);
        return `... on ${changed} { ${this.#holder(model)} } ... on ${left} { ${this.#fields(...identity)} }`;
      }
    }
  }

  #additionsToConnection(node: Selecting, model: Model): string {
    const names = new Set(rootFieldsOf(this.#source, node).map(({ name }) => name.value));
    const info = this.#fields('hasNextPage', 'hasPreviousPage', 'startCursor', 'endCursor');
    const pageInfo = `${this.#fields('pageInfo')} { ${info} }`;
    // A count must not download its records, not even if the query skips its `nodes` by a directive.
    if (summaryFields.some((name) => names.has(name)) && !names.has('pageInfo'))
      return names.has('nodes') || names.has('edges') ? pageInfo : '';
    return alwaysSelects(node, ['nodes', 'edges'])
      ? pageInfo
      : `${pageInfo} ${this.#holder(model, 'nodes')}`;
  }

  #holder(model: Model, field = model.names.one): string {
    return `${this.#fields(field)} { ${this.#spread(model)} }`;
  }

  #spread(model: Model): string {
    const isTaken = (name: string): boolean =>
      name in fragmentsOf(this.#source) || [...this.#fragments.values()].includes(name);
    const name = this.#fragments.get(model) ?? freeName(`Quorate${typeNameOf(model)}`, isTaken);
    this.#fragments.set(model, name);
    return `...${name}`;
  }

  #record(model: Model): string {
    const stored = this.#stored(model, apiShapeOf(model).fields);
    const offered = (
      this.#models.schema.getType(typesOf(model).meta) as GraphQLObjectType
    ).getFields();
    const meta = optionalMeta
      .filter((name) => name in offered && this.#meta.has(`${typeNameOf(model)}.${name}`))
      .map((name) => this.#fields(name) + (name === 'conflicts' ? ` { ${stored} }` : ''));
    return `${stored} ${this.#fields('id', '_meta')} { __typename ${this.#fields('revision')} ${meta.join(' ')} }`;
  }

  #stored(model: Model, fields: readonly Field[]): string {
    const selections = fields.map(({ name, type }) => {
      const named = namedTypeOf(type);
      const members = named.kind === 'object' && apiShapeOf(model).objects[named.name];
      return this.#fields(name) + (members ? ` { ${this.#stored(model, members)} }` : '');
    });
    return `__typename ${selections.join(' ')}`;
  }

  /** Gives a field an alias if the document uses its name for another field. */
  #fields(...names: string[]): string {
    return names
      .map((name) => (this.#aliases.has(name) ? `quorate_${name}: ${name}` : name))
      .join(' ');
  }
}

type Selecting = Pick<OperationDefinitionNode, 'selectionSet'>;

function alwaysSelects({ selectionSet }: Selecting, names: readonly string[]): boolean {
  return selectionSet.selections.some(
    (node) =>
      node.kind === Kind.FIELD && names.includes(node.name.value) && !node.directives?.length,
  );
}

function definitionsOf(text: string): DocumentNode['definitions'] {
  return parse(text, { noLocation: true }).definitions;
}

function parseSelections(text: string): readonly SelectionNode[] {
  return text === '' ? [] : (definitionsOf(`{ ${text} }`)[0] as Selecting).selectionSet.selections;
}
