/** Lets an application save an edited copy of what a query returned, although inputs lack some of its members. */
import { Kind, type ValueNode } from 'graphql';
import type { SyncData } from '../../sync/sync-data.ts';
import type { PendingEdits } from '../data/edits.ts';
import { selectedFields, type Request } from '../documents/selections.ts';
import {
  computedFieldOf,
  membersOf,
  namedTypeOf,
  type ModelCatalog,
  type Field,
  type Model,
  type Relation,
  type RootField,
  type Values,
} from '../schema/catalog.ts';
import { specOf } from '../schema/list-spec.ts';
import { inputNodeOf } from './own-request.ts';

interface Known {
  readonly catalog: ModelCatalog;
  readonly data: SyncData<Values>;
  readonly edits: PendingEdits;
}

/**
 * Returns the variables without `__typename`, and without the members of an update that only repeat what it cannot set.
 * A member that differs from the known record stays, so that the gateway refuses the update instead of ignoring it.
 */
export function withoutReadOnlyMembers(known: Known, request: Request): Values {
  const variables = { ...withoutTypenames(known.catalog, request) };
  // Several updates may share one variable.
  const needed = new Map<string, string[]>();
  for (const { name, node, args } of selectedFields({ query: request.query, variables })) {
    const root = known.catalog.root('mutation', name);
    const input = node.arguments?.find((argument) => argument.name.value === 'input')?.value;
    if (!root || root.kind === 'create' || root.isBatch || input?.kind !== Kind.VARIABLE) continue;
    const copy = membersOf(args['input']);
    const isCopy = ['__typename', 'id'].some(
      (one) => one in membersOf(request.variables[input.name.value]),
    );
    const record = { model: root.model, id: String(args['id'] ?? copy['id']), copy };
    const names = changedMembers(known, root.kind, record).filter(
      (one) => !isCopy || !mayBeHidden(known, record, one),
    );
    needed.set(input.name.value, [...(needed.get(input.name.value) ?? []), ...names]);
  }
  for (const [variable, names] of needed) {
    const members = Object.entries(membersOf(variables[variable]));
    const kept = members.filter(([name]) => names.includes(name));
    if (kept.length < members.length) variables[variable] = Object.fromEntries(kept);
  }
  return variables;
}

/** A copy's null may stand for a hidden value, which the update must leave alone. */
function mayBeHidden(known: Known, record: Copy, name: string): boolean {
  const field = record.model.shape.fields.find((other) => other.name === name);
  return (
    field?.isPrivate === true && record.copy[name] === null && isUnchanged(known, record, name)
  );
}

function changedMembers(
  known: Known,
  kind: RootField['kind'],
  { model, id, copy: input }: Copy,
): string[] {
  return Object.keys(input).filter((name) => {
    const field = model.shape.fields.find((other) => other.name === name);
    if (kind === 'upsert' && field?.isImmutable && !field.setTo) return true;
    // A counter or a set takes a change, such as `{ increment: 1 }`, and not its value.
    const isReadOnly = field?.setTo ?? field?.isImmutable ?? (field?.merge && input[name] !== null);
    return (field && !isReadOnly) || !isUnchanged(known, { model, id, copy: input }, name);
  });
}

/** An application's copy of a record, which it may have edited. */
interface Copy {
  readonly model: Model;
  readonly id: string;
  readonly copy: Values;
}

/** Returns whether a member of a copy is what a query shows for the known record. */
function isUnchanged(known: Known, record: Copy, name: string): boolean {
  const { model, id, copy } = record;
  if (name === 'id') return String(copy[name]) === id;
  if (name === '_meta' || name === '__typename' || computedFieldOf(model, name)) return true;
  const relation = model.relations.find((other) => other.name === name);
  if (relation?.kind === 'belongsTo') return showsParents(known, record, relation);
  if (relation) return showsChildren(known, record, relation);
  const field = model.shape.fields.find((other) => other.name === name);
  // Every write replaces this time, and the copy may be older than the known record.
  if (field?.setTo === 'updatedAt') return true;
  return field !== undefined && known.edits.hasShown(model, id, field, copy[name]);
}

/** Returns whether a relation's value shows the records with these IDs, without any change. */
function showsRecords(known: Known, { model: name }: Relation, ids: unknown[], copies: unknown[]) {
  const model = known.catalog.model(name);
  const shows = (id: string, copy: unknown): boolean => {
    if (!model || !copy) return !known.edits.peek(name, id);
    const record = { model, id, copy: membersOf(copy) };
    return (
      copy === record.copy && Object.keys(copy).every((one) => isUnchanged(known, record, one))
    );
  };
  return ids.length === copies.length && ids.every((id, at) => shows(String(id), copies[at]));
}

/** The relation may follow the ID field of the copy or of the known record, because the update can change that. */
function showsParents(
  known: Known,
  { model, id, copy }: Copy,
  relation: Extract<Relation, { kind: 'belongsTo' }>,
): boolean {
  return [copy, known.edits.peek(model.name, id)].some((record) => {
    const ids = record?.[relation.field];
    const omits = relation.isRequired && typeof ids !== 'string';
    const shown = [ids]
      .flat()
      .filter((one) => !omits || known.edits.peek(relation.model, String(one)));
    return ids !== undefined && showsRecords(known, relation, shown, [copy[relation.name]].flat());
  });
}

/** The copy does not say which arguments the relation had, so any of its loaded lists will do. */
function showsChildren(
  known: Known,
  { id, copy }: Copy,
  relation: Relation & { readonly index: string },
): boolean {
  const connection = copy[relation.name];
  if (connection !== membersOf(connection) || Array.isArray(connection)) return false;
  const { nodes, edges } = membersOf(connection);
  const inEdges = Array.isArray(edges) ? edges.map((edge) => membersOf(edge)['node'] ?? {}) : edges;
  const pages = [...known.data.lists.values()].flatMap((list) => {
    const { selection, isBackward } = specOf(list);
    const { model, index, filter } = selection;
    const isOwn = model.name === relation.model && index?.name === relation.index;
    if (!isOwn || filter[index.fields[0] ?? ''] !== id) return [];
    const ids = known.data.rows(list).map((row) => row.id);
    return [isBackward ? ids.reverse() : ids];
  });
  return [nodes, inEdges].every(
    (copies) =>
      copies === undefined ||
      pages.some((ids) => showsRecords(known, relation, ids, [copies].flat())),
  );
}

/** Returns the variables without `__typename` in records and embedded objects. A JSON field keeps its own. */
export function withoutTypenames(catalog: ModelCatalog, request: Request): Values {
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
    if (model) walk(model, model.shape.fields, inputNodeOf(node));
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
