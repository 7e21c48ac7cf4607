import { Kind, visit, type DocumentNode } from 'graphql';
import {
  besideRecord,
  namedTypeOf,
  type Field,
  type Model,
  type ModelCatalog,
  type RootField,
} from '../schema/catalog.ts';
import { named, type Selected } from './selections.ts';

type Role = 'record' | 'connection' | 'edge' | 'payload' | 'batch' | 'event';

/** The generated type that a field has. */
interface Scope {
  readonly role: Role;
  readonly model: Model;
}

const rootRoles: Readonly<Record<RootField['kind'], Role>> = {
  get: 'record',
  lookup: 'record',
  list: 'connection',
  feed: 'event',
  create: 'payload',
  update: 'payload',
  delete: 'payload',
  upsert: 'payload',
};

/** Fields by name, each with the fields below it. */
type Tree = readonly (readonly [name: string, below?: Tree])[];

const leaves = (...names: string[]): Tree => names.map((name) => [name]);
const pageInfo = leaves('hasNextPage', 'hasPreviousPage', 'startCursor', 'endCursor');
const optionalMeta = ['context', 'updatedAt', 'expiresAt', 'conflicts'];

/** Describes the responses to requests with the extension `records`, which have more fields than their documents. */
export class WholeRecords {
  readonly #catalog: () => ModelCatalog;
  /** The optional fields of `_meta` that the application has used, by model. Every later version must have them too. */
  readonly #meta = new Map<string, string[]>();
  readonly #noted = new WeakMap<readonly Selected[], ModelCatalog>();

  constructor(catalog: () => ModelCatalog) {
    this.#catalog = catalog;
  }

  get extension() {
    return { records: true, ...(this.#meta.size > 0 && { meta: Object.fromEntries(this.#meta) }) };
  }

  /** Changes whenever responses start to have more of a model. */
  signatureOf(model: Model): string {
    return `${this.#catalog().version}.${this.#meta.get(model.name)?.length ?? 0}`;
  }

  /** Notes the fields of `_meta` that a query selects. */
  note(fields: readonly Selected[]): void {
    if (this.#noted.get(fields) !== this.#catalog()) this.fieldsOf('query', fields);
    this.#noted.set(fields, this.#catalog());
  }

  /** Returns root fields with all that a gateway may add below them. `document` supplies the aliases that it avoids. */
  fieldsOf(operation: string, fields: readonly Selected[], document?: DocumentNode): Selected[] {
    const aliases = document ? aliasesOf(document) : new Set<string>();
    return fields.map((field) => {
      const root = this.#catalog().root(operation, field.name);
      return this.#complete(
        field,
        root && { role: root.isBatch ? 'batch' : rootRoles[root.kind], model: root.model },
        aliases,
      );
    });
  }

  #complete(field: Selected, scope: Scope | undefined, aliases: ReadonlySet<string>): Selected {
    if (!scope) return field;
    for (const meta of named(field.fields, '_meta')) this.#useMeta(scope.model, meta.fields);
    const fields = merged(field.fields, additionsTo(scope), aliases).map((child) =>
      this.#complete(child, this.#scopeOf(scope, child.name), aliases),
    );
    return { ...field, fields };
  }

  #scopeOf({ role, model }: Scope, name: string): Scope | undefined {
    if (role === 'batch') return name === 'results' ? { role: 'payload', model } : undefined;
    if (role === 'connection' && name === 'edges') return { role: 'edge', model };
    const holder = { connection: 'nodes', edge: 'node' }[role as string] ?? model.names.one;
    if (role !== 'record') return name === holder ? { role: 'record', model } : undefined;
    const relation = model.relations.find((other) => other.name === name);
    const target = relation && this.#catalog().model(relation.model);
    return target && { role: relation.kind === 'hasMany' ? 'connection' : 'record', model: target };
  }

  #useMeta({ name: model }: Model, fields: readonly Selected[]): void {
    const used = [...(this.#meta.get(model) ?? []), ...fields.map(({ name }) => name)];
    const names = optionalMeta.filter((name) => used.includes(name));
    if (names.length > 0) this.#meta.set(model, names);
  }
}

function additionsTo({ role, model }: Scope): Tree {
  if (role === 'connection') return [['nodes'], ['pageInfo', pageInfo]];
  if (role === 'batch') return leaves('results');
  if (role === 'edge') return leaves('cursor', 'node');
  if (role === 'event') return leaves('id', 'revision', model.names.one);
  if (role === 'payload')
    return leaves(besideRecord(model, 'id'), besideRecord(model, 'revision'), model.names.one);
  const stored = storedFields(model, model.shape.fields);
  const meta: Tree = [...leaves('__typename', 'revision', ...optionalMeta), ['conflicts', stored]];
  return [...stored, ['id'], ['_meta', meta]];
}

function storedFields(model: Model, fields: readonly Field[]): Tree {
  const own: Tree = fields.map(({ name, type }) => {
    const { kind, name: typeName } = namedTypeOf(type);
    return [
      name,
      kind === 'object' ? storedFields(model, model.shape.objects[typeName] ?? []) : [],
    ];
  });
  return [['__typename'], ...own];
}

function merged(
  fields: readonly Selected[],
  added: Tree,
  aliases: ReadonlySet<string>,
): Selected[] {
  const byKey = new Map(fields.map((field) => [field.key, field]));
  for (const [name, below = []] of added)
    for (const key of aliases.has(name) ? [name, `quorate_${name}`] : [name]) {
      const node = { kind: Kind.FIELD, name: { kind: Kind.NAME, value: name } } as const;
      const field = byKey.get(key) ?? { key, name, node, args: {}, unsupplied: [], fields: [] };
      if (field.name !== name) continue;
      // The application's own selection may be partial, so the gateway's alias must come last.
      byKey.set(key, { ...field, fields: merged(field.fields, below, aliases) });
    }
  return [...byKey.values()];
}

const aliasesByDocument = new WeakMap<DocumentNode, Set<string>>();

function aliasesOf(document: DocumentNode): ReadonlySet<string> {
  const known = aliasesByDocument.get(document);
  if (known) return known;
  const aliases = new Set<string>();
  visit(document, {
    Field: ({ alias }) => {
      if (alias) aliases.add(alias.value);
    },
  });
  aliasesByDocument.set(document, aliases);
  return aliases;
}
