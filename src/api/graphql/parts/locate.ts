/** Finds what each part stands for. Its model, filter, order and summary come from the document alone. */
import {
  assertObjectType,
  getArgumentValues,
  getNamedType,
  getOperationAST,
  getVariableValues,
  Kind,
  OperationTypeNode,
  type FieldNode,
  type GraphQLField,
  type GraphQLObjectType,
  type OperationDefinitionNode,
  type SelectionSetNode,
  type VariableDefinitionNode,
} from 'graphql';
import { badInput } from '../../../base/errors.ts';
import { stringifyResult } from '../../../base/json/raw.ts';
import { rootSource } from '../../../base/json/source.ts';
import { indexApiName } from '../../../data/models/aliases.ts';
import { indexArguments } from '../../../data/models/index-arguments.ts';
import type { Model, ModelIndex } from '../../../data/models/model.ts';
import { indexFields, lookupName, nameBeside, typeNameOf } from '../../../data/models/names.ts';
import type { TypedOperation } from '../derived/step.ts';
import { selectedFields } from '../documents/selected-fields.ts';
import { fragmentsOf } from '../execution/compiled-document.ts';
import { withRawJson } from '../execution/json-variables.ts';
import { argumentOf, checkIndexVariables } from '../models/reads/index-conditions.ts';
import { checkSupplied } from '../supplied-variables.ts';
import type { Part, Values } from './part.ts';

/** All occurrences of one response key. */
export interface Selected {
  readonly key: string;
  readonly definition: GraphQLField<unknown, unknown>;
  readonly args: Values;
  readonly fields: readonly Selected[];
  readonly node: FieldNode;
  readonly nodes: readonly FieldNode[];
}

/** The fragments and variables that a copy of a field needs in another document. */
export interface Origin {
  readonly fragments: ReturnType<typeof fragmentsOf>;
  readonly definitions: readonly VariableDefinitionNode[];
  /** The variables before coercion. */
  readonly raw: Values;
}

/** Some records of a model. A `@hasMany` and a unique lookup are expressed as index queries. */
export interface Target {
  readonly model: Model;
  readonly index?: ModelIndex | undefined;
  /** The arguments of the index, or else `prefix` or `id`. */
  readonly own: Values;
  readonly where?: Values | undefined;
}

export interface Located extends Target {
  readonly part: Part;
  /** The part's position in the request. */
  readonly at: number;
  readonly orderBy?: unknown;
  readonly summary?: readonly Selected[];
  /** The field whose computed fields a record part reads too. */
  readonly computed?: { readonly field: Selected; readonly origin: Origin };
}

/** The meaning of a field on a path. */
interface Site {
  readonly role: 'record' | 'lookup' | 'list' | 'hasMany' | 'edge';
  readonly model: Model;
  readonly index?: ModelIndex | undefined;
}

interface Tree {
  readonly fields: readonly Selected[];
  readonly variables: Values;
  readonly origin: Origin;
}

const summaryFields = ['totalCount', 'aggregate', 'groups'];
const rowFields = ['nodes', 'edges', 'pageInfo'];
/** Each set of variables takes a pass along its parts' paths, and each part one over its filter and summary. */
const maxVariableSets = 100;
const maxFilterChars = 2_097_152;

const refuse = (message: string) => badInput(message, 'extensions.quorate');

/** Returns a function that locates the parts of one request. It throws BAD_USER_INPUT, or the error of a variable. */
export function createLocator(operation: TypedOperation): (part: Part, at: number) => Located {
  const definition = getOperationAST(operation.document, operation.operationName);
  if (definition?.operation !== OperationTypeNode.QUERY) throw refuse('Only a query has parts.');
  const { models } = operation.models.served.compiled;
  const trees = new Map<string, Tree | Error>();
  let chars = 0;
  return (part, at) => {
    const text = part.variables ? JSON.stringify(part.variables) : '';
    if (!trees.has(text) && trees.size >= maxVariableSets)
      throw refuse(`The parts have too many sets of variables (limit ${maxVariableSets}).`);
    if (chars > maxFilterChars)
      throw refuse(
        `The parts' filters and summaries are too large (limit ${maxFilterChars} characters).`,
      );
    const tree = trees.get(text) ?? treeOf(operation, definition, part);
    trees.set(text, tree);
    if (tree instanceof Error) throw tree;
    const found = locate(part, tree, models);
    if (!found)
      throw refuse(
        `Part ${at} needs the "path" of a field that selects its ${part.kind}, and an "id" that the query allows, unless it is a root list.`,
      );
    chars +=
      stringifyResult([found.own, found.where, found.orderBy]).length +
      charsOf(found.summary ?? []);
    return { ...found, part, at };
  };
}

function charsOf(selected: readonly Selected[]): number {
  return selected.reduce(
    (sum, { key, args, fields }) => sum + stringifyResult({ key, args }).length + charsOf(fields),
    0,
  );
}

function treeOf(
  typed: TypedOperation,
  declared: OperationDefinitionNode,
  { variables: own }: Part,
): Tree | Error {
  const { models, context } = typed;
  const { schema } = models;
  const { document, variables: parsed } = models.adapt({
    ...typed,
    variables: own ?? typed.variables,
  });
  const operation = getOperationAST(document, typed.operationName) ?? declared;
  const source = own ? () => rootSource(JSON.stringify(own)) : context.variablesSource;
  const raw = withRawJson(schema, operation, { parsed, source });
  const definitions = operation.variableDefinitions ?? [];
  const { coerced: variables, errors } = getVariableValues(schema, definitions, raw, {
    maxErrors: 1,
  });
  if (!variables) return errors[0] as Error;
  const scope = { fragments: fragmentsOf(document), variables };
  const collect = (type: unknown, sets: readonly SelectionSetNode[]): Selected[] => {
    const nodes = new Set(sets.flatMap((set) => [...selectedFields(set, scope)]));
    return [...Map.groupBy(nodes, (node) => (node.alias ?? node.name).value)].flatMap(
      ([key, same]) => {
        const [node] = same as [FieldNode];
        const definition = (type as Partial<GraphQLObjectType>).getFields?.()[node.name.value];
        if (!definition) return [];
        const inner = same.flatMap(({ selectionSet }) => selectionSet ?? []);
        let fields: Selected[] | undefined;
        let args: Values | undefined;
        // No quota pays for the fields that no part uses, so they are never expanded.
        return {
          key,
          definition,
          node,
          nodes: same,
          get fields() {
            return (fields ??= collect(getNamedType(definition.type), inner));
          },
          get args() {
            return (args ??= getArgumentValues(definition, node, variables));
          },
        };
      },
    );
  };
  try {
    const fields = collect(assertObjectType(schema.getQueryType()), [operation.selectionSet]);
    return { fields, variables, origin: { fragments: scope.fragments, definitions, raw } };
  } catch (error) {
    return error as Error;
  }
}

type Found = Omit<Located, 'part' | 'at'>;

function locate(part: Part, tree: Tree, models: readonly Model[]): Found | undefined {
  let site: Site | undefined;
  let field: Selected | undefined;
  for (const key of part.path) {
    field = (field ?? tree).fields.find((one) => one.key === key);
    site = field && (site ? innerSite(site, field, models) : rootSite(field, models));
    if (!site) return undefined;
  }
  if (!site || !field || !kindsOf(site, field).includes(part.kind)) return undefined;
  const { id } = part;
  if ((part.kind === 'record' || site.role === 'hasMany') && !hasValidId(part, tree, models))
    return undefined;
  if (part.kind !== 'record') return listOf(site, field, id, tree);
  const computed = part.computed && { computed: { field, origin: tree.origin } };
  return { model: site.model, own: { id }, ...computed };
}

/** A root field with a literal ID gives access to that record and its lists alone. */
function hasValidId({ kind, path, id }: Part, tree: Tree, models: readonly Model[]): boolean {
  const root = tree.fields.find(({ key }) => key === path[0]) as Selected;
  const isOfRoot =
    path.length === (kind === 'record' ? 1 : 2) && rootSite(root, models)?.role === 'record';
  const given = root.node.arguments?.find(({ name }) => name.value === 'id')?.value;
  return isOfRoot && given?.kind !== Kind.VARIABLE ? id === root.args['id'] : id !== undefined;
}

/** A connection that only counts gives no access to its records. */
function kindsOf({ role }: Site, { fields }: Selected): readonly Part['kind'][] {
  if (role === 'record' || role === 'edge') return ['record'];
  const selects = (names: string[]) => fields.some((one) => names.includes(one.definition.name));
  if (role === 'lookup' || !selects(summaryFields)) return ['record', 'rows'];
  return selects(rowFields) ? ['record', 'rows', 'summary'] : ['summary'];
}

function rootSite({ definition }: Selected, models: readonly Model[]): Site | undefined {
  const { name } = definition;
  const type = getNamedType(definition.type).name;
  for (const model of models) {
    if (name === model.names.one) return { role: 'record', model };
    if (name === model.names.many) return { role: 'list', model };
    for (const index of model.indexes) {
      if (name === listFieldOf({ model, index })) return { role: 'list', model, index };
      if (!index.isUnique || type !== typeNameOf(model)) continue;
      if (name === lookupName(model, indexApiName(index)).padEnd(name.length, '_'))
        return { role: 'lookup', model, index };
    }
  }
  return undefined;
}

function innerSite(
  { role, model }: Site,
  { definition: { name } }: Selected,
  models: readonly Model[],
): Site | undefined {
  if (role !== 'record' && role !== 'lookup') {
    if (name === 'edges') return { role: 'edge', model };
    return name === 'nodes' || name === 'node' ? { role: 'record', model } : undefined;
  }
  const relation = model.relations.find((one) => one.name === name);
  const target = models.find((one) => one.name === relation?.model && one.aliasOf === undefined);
  if (!relation || !target) return undefined;
  if (relation.kind === 'belongsTo') return { role: 'record', model: target };
  const index = target.indexes.find((one) => one.name === relation.index);
  return { role: 'hasMany', model: target, index };
}

function listOf(site: Site, field: Selected, id: string | undefined, tree: Tree): Found {
  const { role, model, index } = site;
  const { args, node } = field;
  const all = indexedOf(site);
  const indexed = role === 'hasMany' ? all.slice(1) : all;
  const call = { fieldNodes: [node], variableValues: tree.variables };
  checkIndexVariables(indexed, call);
  const whereName = nameBeside(indexed, 'where');
  const where = (args[whereName] ?? undefined) as Values | undefined;
  if (where) checkSupplied(call, [whereName], 'remove its condition');
  const own = all.map((one): [string, unknown] => {
    const value = indexed.includes(one) ? argumentOf(one, args) : id;
    if (role !== 'lookup') return [one.name, value];
    if ((value ?? null) === null) throw badInput(`Argument "${one.name}" needs a value.`, one.name);
    return [one.name, one.isRange ? { eq: value } : value];
  });
  return {
    model,
    index,
    own: index ? Object.fromEntries(own) : { prefix: args['prefix'] ?? undefined },
    where,
    orderBy: args[nameBeside(indexed, 'orderBy')],
    summary: field.fields.filter(({ definition }) => summaryFields.includes(definition.name)),
  };
}

type Listed = Pick<Target, 'model' | 'index'>;

export const indexedOf = ({ model, index }: Listed) => (index ? indexArguments(model, index) : []);

export function listFieldOf({ model, index }: Listed): string {
  return index ? indexFields(model, indexApiName(index)).find : model.names.many;
}
