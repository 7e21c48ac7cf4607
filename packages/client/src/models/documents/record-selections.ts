import {
  Kind,
  parse,
  visit,
  type DocumentNode,
  type FieldNode,
  type FragmentDefinitionNode,
  type OperationDefinitionNode,
  type SelectionNode,
  type SelectionSetNode,
} from 'graphql';
import {
  besideRecord,
  modelType,
  namedTypeOf,
  type ModelCatalog,
  type Field,
  type Model,
  type RootField,
} from '../schema/catalog.ts';
import { summaryFields } from '../data/summaries.ts';
import { fragmentsOf } from './selections.ts';

type Role = 'record' | 'meta' | 'connection' | 'edge' | 'payload' | 'event';

/** The generated type that a selection set applies to. */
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
};

const optionalMeta = ['context', 'updatedAt', 'expiresAt', 'conflicts'];

/**
 * Extends documents so that they return whole records. A revision describes a whole record, so a cache that kept only
 * some fields of a newer revision would have to mix revisions, and could not place the record in other lists.
 */
export class RecordSelections {
  readonly #catalog: ModelCatalog;
  /** The fields of `_meta` that the application has used. They cost more than stored fields, so they start unselected. */
  readonly #meta: Map<string, Set<string>>;
  #extended = new WeakMap<DocumentNode, DocumentNode>();

  /** `previous` is the instance for the schema before a push, whose queries are still watched. */
  constructor(catalog: ModelCatalog, previous?: RecordSelections) {
    this.#meta = previous ? previous.#meta : new Map<string, Set<string>>();
    this.#catalog = catalog;
  }

  /** Changes whenever `extend` starts to select more of a model. */
  signatureOf(model: Model): string {
    return `${this.#catalog.version}.${this.#meta.get(model.name)?.size ?? 0}`;
  }

  extend(document: DocumentNode): DocumentNode {
    const extended = this.#extended.get(document) ?? this.#extend(document);
    this.#extended.set(document, extended);
    return extended;
  }

  /** Returns the text of the fragment `Quorate<Model>`, which selects a whole record. */
  fragmentOf(model: Model): string {
    return this.#fragmentOf(model, (name) => name);
  }

  #extend(document: DocumentNode): DocumentNode {
    const scopes = this.#scopesOf(document);
    const fieldOf = aliasAvoiding(document);
    const models = new Set<Model>();
    const ownFragments = fragmentsOf(document);
    const { kind, definitions } = visit(document, {
      Field: {
        enter(node) {
          const scope = scopes.get(node);
          if (!scope || !node.selectionSet) return undefined;
          const added =
            scope.role === 'connection'
              ? additionsToConnection(node.selectionSet, scope.model, fieldOf, ownFragments)
              : additionsTo(node.selectionSet, scope, fieldOf);
          if (added.includes('...Quorate')) models.add(scope.model);
          const selections = [...node.selectionSet.selections, ...parseSelections(added)];
          return { ...node, selectionSet: { ...node.selectionSet, selections } };
        },
      },
    });
    const fragments = [...models].flatMap(
      (model) => parse(this.#fragmentOf(model, fieldOf), { noLocation: true }).definitions,
    );
    return { kind, definitions: [...definitions, ...fragments] };
  }

  /** Finds the generated type of each field, and notes the fields of `_meta` that the document selects. */
  #scopesOf(document: DocumentNode): Map<FieldNode, Scope> {
    const fragments = fragmentsOf(document);
    const scopes = new Map<FieldNode, Scope>();
    const expanded = new Set<string>();
    const walk = (set: SelectionSetNode | undefined, parent: Scope | string): void => {
      for (const node of set?.selections ?? []) {
        if (node.kind === Kind.INLINE_FRAGMENT) walk(node.selectionSet, parent);
        else if (node.kind === Kind.FIELD) {
          const scope = this.#scopeOf(parent, node.name.value);
          if (!scope) continue;
          scopes.set(node, scope);
          walk(node.selectionSet, scope);
        } else if (!expanded.has(node.name.value)) {
          expanded.add(node.name.value);
          walk(fragments.get(node.name.value)?.selectionSet, parent);
        }
      }
    };
    for (const node of document.definitions)
      if (node.kind === Kind.OPERATION_DEFINITION) walk(node.selectionSet, node.operation);
    return scopes;
  }

  #scopeOf(parent: Scope | string, name: string): Scope | undefined {
    if (typeof parent === 'string') {
      const root = this.#catalog.root(parent, name);
      return root && { role: rootRoles[root.kind], model: root.model };
    }
    const { role, model } = parent;
    if (role === 'meta') {
      this.#useMeta(model, name);
      return;
    }
    if (role === 'record') return this.#scopeInRecord(model, name);
    if (role === 'connection' && name === 'edges') return { role: 'edge', model };
    const holder = { connection: 'nodes', edge: 'node' }[role as string] ?? model.names.one;
    return name === holder ? { role: 'record', model } : undefined;
  }

  #scopeInRecord(model: Model, name: string): Scope | undefined {
    if (name === '_meta') return { role: 'meta', model };
    const relation = model.relations.find((other) => other.name === name);
    const target = relation && this.#catalog.model(relation.model);
    return target && { role: relation.kind === 'hasMany' ? 'connection' : 'record', model: target };
  }

  #useMeta(model: Model, name: string): void {
    const used = this.#meta.get(model.name) ?? new Set();
    if (!optionalMeta.includes(name) || used.has(name)) return;
    this.#meta.set(model.name, used.add(name));
    this.#extended = new WeakMap();
  }

  #fragmentOf(model: Model, fieldOf: FieldOf): string {
    const stored = storedFields(model, model.shape.fields, fieldOf);
    const meta = ['revision', ...(this.#meta.get(model.name) ?? [])].map((name) =>
      name === 'conflicts' ? `${fieldOf(name)} { ${stored} }` : fieldOf(name),
    );
    const rest = `${fieldOf('id')} ${fieldOf('_meta')} { __typename ${meta.join(' ')} }`;
    return `fragment Quorate${model.name} on ${model.name} { ${stored} ${rest} }`;
  }
}

type FieldOf = (name: string) => string;

/** Returns a function that gives a field an alias if the document uses its name for another field. */
function aliasAvoiding(document: DocumentNode): FieldOf {
  const taken = new Set<string>();
  visit(document, {
    Field({ alias, name }) {
      if (alias && alias.value !== name.value) taken.add(alias.value);
    },
  });
  return (name) => (taken.has(name) ? `quorate_${name}: ${name}` : name);
}

function storedFields(model: Model, fields: readonly Field[], fieldOf: FieldOf): string {
  const selections = fields.map(({ name, type }) => {
    const namedType = namedTypeOf(type);
    if (namedType.kind !== 'object') return fieldOf(name);
    const members = model.shape.objects[namedType.name] ?? [];
    return `${fieldOf(name)} { ${storedFields(model, members, fieldOf)} }`;
  });
  return ['__typename', ...selections].join(' ');
}

function additionsTo(set: SelectionSetNode, { role, model }: Scope, fieldOf: FieldOf): string {
  const record = `...Quorate${model.name}`;
  const holder = `${fieldOf(model.names.one)} { ${record} }`;
  const identity = ['id', 'revision'];
  switch (role) {
    case 'meta':
    case 'connection':
      return '';
    case 'record':
      return record;
    case 'edge':
      return `${fieldOf('cursor')} ${unlessSelected(set, ['node'], `${fieldOf('node')} { ${record} }`)}`;
    case 'payload':
      return `${identity.map((name) => fieldOf(besideRecord(model, name))).join(' ')} ${holder}`;
    case 'event':
      return `... on ${modelType(model, 'Changed')} { ${holder} } ... on ${modelType(model, 'Left')} { ${identity.map(fieldOf).join(' ')} }`;
  }
}

function additionsToConnection(
  set: SelectionSetNode,
  model: Model,
  fieldOf: FieldOf,
  fragments: ReadonlyMap<string, FragmentDefinitionNode>,
): string {
  const names = fieldNamesOf(set, fragments);
  const info = ['hasNextPage', 'hasPreviousPage', 'startCursor', 'endCursor'].map(fieldOf);
  const pageInfo = `${fieldOf('pageInfo')} { ${info.join(' ')} }`;
  // A count must not download its records, not even if the query skips its `nodes` by a directive.
  if (summaryFields.some((name) => names.has(name)) && !names.has('pageInfo'))
    return names.has('nodes') || names.has('edges') ? pageInfo : '';
  const nodes = `${fieldOf('nodes')} { ...Quorate${model.name} }`;
  return `${pageInfo} ${unlessSelected(set, ['nodes', 'edges'], nodes)}`;
}

/** Returns the names of the fields in a selection set and in its fragments. */
function fieldNamesOf(
  set: SelectionSetNode,
  fragments: ReadonlyMap<string, FragmentDefinitionNode>,
): Set<string> {
  const names = new Set<string>();
  // Iteration also visits the sets that are added meanwhile, each of them once.
  const sets = new Set<SelectionSetNode | undefined>([set]);
  for (const one of sets)
    for (const node of one?.selections ?? [])
      if (node.kind === Kind.FIELD) names.add(node.name.value);
      else if (node.kind === Kind.INLINE_FRAGMENT) sets.add(node.selectionSet);
      else sets.add(fragments.get(node.name.value)?.selectionSet);
  return names;
}

/** Avoids selecting a page's records twice, which would double the operation's cost. */
function unlessSelected(set: SelectionSetNode, names: readonly string[], text: string): string {
  const isSelected = set.selections.some(
    (node) =>
      node.kind === Kind.FIELD && names.includes(node.name.value) && !node.directives?.length,
  );
  return isSelected ? '' : text;
}

function parseSelections(text: string): readonly SelectionNode[] {
  if (text === '') return [];
  const [operation] = parse(`{ ${text} }`, { noLocation: true }).definitions;
  return (operation as OperationDefinitionNode).selectionSet.selections;
}
