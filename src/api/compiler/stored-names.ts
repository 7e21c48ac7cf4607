/** Decides which keyspace and which member hold the data of each model and field. See docs/internals/schema-pushes.md. */
import type { NameNode } from 'graphql';
import { apiShapeOf, memberName, withAliasModels } from '../../data/models/aliases.ts';
import type { CompiledSchema, Field, Model, StoredNames } from '../../data/models/model.ts';
import { typeNameOf } from '../../data/models/names.ts';
import { findRemovals, findUncovered, membersIn } from './removed-names.ts';
import type { Declarations, EnumDeclaration } from './declarations.ts';
import { findDirective, type Directive } from './directives.ts';
import { schemaLimits } from './limits.ts';
import { suggest, type Problems } from './problems.ts';
import { isInheritedName } from './read-declarations.ts';
import { isRelation } from './stored-fields.ts';
import { allFieldsOf, toCurrentLeaf } from '../../data/models/stored-forms.ts';
import { namedTypeOf } from '../../data/models/field-types.ts';

interface Declared {
  readonly node: { readonly name: NameNode };
  readonly directives: readonly Directive[];
}

/** The stored names of a file's models, and of the fields or values of each of its types, by their names in the file. */
export interface Naming {
  readonly keyspace: (model: string) => string;
  readonly member: (type: string, field: string) => string;
  readonly storedNames: StoredNames | undefined;
}

/** The models of a file, or the fields of one type. */
interface Scope {
  /** The start of the scope's keys in `StoredNames`. */
  readonly prefix: string;
  readonly declared: ReadonlyMap<string, Declared>;
  /** The names in the published schema, without aliases. */
  readonly published: readonly string[];
  /** The stored names that hold the data of removed models or fields. */
  readonly removed: readonly string[];
}

type Previous = Pick<CompiledSchema, 'models' | 'storedNames' | 'removedNames'>;

const maxFormerNames = 4;
const noPrevious: Previous = { models: [] };

/** Returns the aliases from `@renamed`, newest first. */
export function formerNames(declared: Declared): readonly string[] {
  return sourcesOf(declared).filter((name) => name !== declared.node.name.value);
}

/** Returns the names in `@renamed(from:)`. A declaration's own name asks for the data that it had when it was removed. */
function sourcesOf({ directives }: Declared): readonly string[] {
  return (findDirective(directives, 'renamed')?.args.get('from')?.value ?? []) as readonly string[];
}

/** Returns the names as if `models` were still published. Those that they lack stay as in `previous`. */
export function withNamesOf(models: readonly Model[], previous: Previous | undefined): Previous {
  const storedNames = new Map(Object.entries(previous?.storedNames ?? {}));
  for (const model of withAliasModels(models)) {
    storedNames.set(typeNameOf(model), model.name);
    const { fields, objects } = apiShapeOf(model);
    for (const [owner, all] of [[model.name, fields] as const, ...Object.entries(objects)])
      for (const field of all) storedNames.set(`${owner}.${field.name}`, memberName(field));
  }
  return { models, storedNames: Object.fromEntries(storedNames) };
}

export function readNaming(
  { objects, enums }: Declarations,
  previous: Previous | undefined,
  problems: Problems,
): Naming {
  const { models: before, storedNames = {}, removedNames = [] } = previous ?? noPrevious;
  const known = new Map(Object.entries(storedNames));
  const models = new Map([...objects].filter(([, { model }]) => model));
  checkFormerNames(models, { taken: objects, pattern: /^[A-Z]\w*$/, problems });
  const keyspaces = assign(
    { prefix: '', declared: models, published: before.map(typeNameOf), removed: removedNames },
    known,
    problems,
  );
  const members = new Map<string, ReadonlyMap<string, string>>();
  for (const { name, node, model, directives, fields } of objects.values()) {
    const keyspace = keyspaces.get(name);
    const misplaced = !model && findDirective(directives, 'renamed');
    if (misplaced) {
      const hint = 'Remove it. Records do not store the names of embedded types.';
      problems.add(
        misplaced.node,
        `@renamed cannot be used on ${name}, which is not a model.`,
        hint,
      );
    }
    if (!model && [...keyspaces.values()].includes(name))
      problems.add(node.name, `A renamed model is still stored as ${name}.`, 'Use another name.');
    checkFormerNames(fields, { taken: fields, pattern: /^[A-Za-z]\w*$/, problems });
    const published: readonly Field[] | undefined = model
      ? before.filter((one) => one.name === keyspace).map((one) => apiShapeOf(one).fields)[0]
      : before.map((one) => apiShapeOf(one).objects[name]).find(Boolean);
    const scope = {
      prefix: `${keyspace ?? name}.`,
      declared: new Map([...fields].filter(([, field]) => !isRelation(field))),
      published: (published ?? []).flatMap((field) => (field.aliasOf ? [] : field.name)),
      removed: membersIn(removedNames, keyspace ?? name),
    };
    members.set(name, assign(scope, known, problems));
  }
  for (const one of enums.values()) members.set(one.name, nameValues(one, before, known, problems));
  return {
    keyspace: (model) => keyspaces.get(model) ?? model,
    member: (type, field) => members.get(type)?.get(field) ?? field,
    storedNames: known.size > 0 ? Object.fromEntries(known) : undefined,
  };
}

export function declaredValues({ node, values }: EnumDeclaration): ReadonlyMap<string, Declared> {
  return new Map(
    node.values?.map((one) => [
      one.name.value,
      { node: one, directives: values.get(one.name.value) ?? [] },
    ]),
  );
}

/** No name of a value can be the stored name of another, so that tools can accept both. */
function nameValues(
  declaration: EnumDeclaration,
  before: readonly Model[],
  known: Map<string, string>,
  problems: Problems,
): ReadonlyMap<string, string> {
  const [declared, prefix] = [declaredValues(declaration), `${declaration.name}.`];
  const shape = before.find((model) => Object.hasOwn(model.shape.enums, declaration.name))?.shape;
  const field =
    shape && allFieldsOf(shape).find(({ type }) => namedTypeOf(type).name === declaration.name);
  const published = (shape?.enums[declaration.name] ?? []).map((stored) =>
    field ? (toCurrentLeaf(field.type, stored) as string) : stored,
  );
  const pattern = /^(?!(true|false|null)$)[A-Za-z]\w*$/;
  checkFormerNames(declared, { taken: declared, pattern, problems });
  const assigned = assign({ prefix, declared, published, removed: [] }, known, problems);
  const owners = new Map([...assigned].map(([name, stored]) => [stored, name]));
  for (const [name, one] of problems.count === 0 ? declared : []) {
    const taken = [name, ...formerNames(one)].find((each) => (owners.get(each) ?? name) !== name);
    if (taken === undefined) continue;
    const message = `${prefix}${owners.get(taken) ?? ''} is still stored as "${taken}".`;
    problems.add(one.node.name, message, 'Use another name.');
  }
  return assigned;
}

interface NameCheck {
  readonly taken: ReadonlyMap<string, unknown>;
  readonly pattern: RegExp;
  readonly problems: Problems;
}

function checkFormerNames(
  declared: ReadonlyMap<string, Declared>,
  { taken, pattern, problems }: NameCheck,
): void {
  const seen = new Set<string>();
  for (const [name, one] of declared) {
    const node = findDirective(one.directives, 'renamed')?.args.get('from')?.node;
    if (!node) continue;
    const { length } = sourcesOf(one);
    if (length < 1 || length > maxFormerNames) {
      const message = `@renamed takes 1 to ${maxFormerNames} names; got ${length}.`;
      problems.add(node, message, 'List only the names that clients still use.');
    }
    for (const old of formerNames(one)) {
      const subject = `${name} cannot be renamed from ${JSON.stringify(old.slice(0, 100))}`;
      if (!pattern.test(old) || old.length > schemaLimits.nameLength || isInheritedName(old))
        problems.add(node, `${subject}, which is not a valid name.`, 'Write the earlier name.');
      else if (taken.has(old) || seen.has(old)) {
        const hint = `Old clients still use "${old}" for ${name}. Remove @renamed in a later push, and then reuse the name.`;
        problems.add(node, `${subject}, because that name is in use.`, hint);
      }
      seen.add(old);
    }
  }
}

/** Returns the stored name of each declaration, and records in `known` those that differ. */
function assign(
  scope: Scope,
  known: Map<string, string>,
  problems: Problems,
): ReadonlyMap<string, string> {
  const { prefix, declared, published, removed } = scope;
  const storedOf = (name: string): string => known.get(prefix + name) ?? name;
  const used = new Set([
    ...published.map(storedOf),
    ...removed,
    ...[...known].flatMap(([key, stored]) => (key.startsWith(prefix) ? stored : [])),
  ]);
  const isKnown = (name: string): boolean =>
    published.includes(name) || known.has(prefix + name) || used.has(name);
  // Published names keep their data, and a rename comes before a new use of its stored name.
  const rankOf = ([name, one]: readonly [string, Declared]): number =>
    published.includes(name) ? 0 : 2 - Math.sign(formerNames(one).length);
  const assigned = new Map<string, string>();
  const claimed = new Set<string>();
  for (const [name, one] of [...declared].sort((a, b) => rankOf(a) - rankOf(b))) {
    const former = formerNames(one);
    const source =
      [name, ...former].find((candidate) => published.includes(candidate)) ??
      [...former, name].find(isKnown) ??
      former.at(-1);
    let stored = storedOf(source ?? name);
    const isFree = (candidate: string) => !used.has(candidate) && !declared.has(candidate);
    const isUnasked = removed.includes(stored) && !sourcesOf(one).includes(source ?? name);
    if (claimed.has(stored) || isUnasked) for (let n = 2; !isFree((stored = `${name}_${n}`));) n++;
    claimed.add(stored);
    assigned.set(name, stored);
  }
  checkSources(scope, { assigned, storedOf, isKnown }, problems);
  for (const [name, one] of declared) {
    const stored = assigned.get(name) ?? name;
    for (const each of [name, ...formerNames(one)])
      if (each === stored) known.delete(prefix + each);
      else known.set(prefix + each, stored);
  }
  return assigned;
}

interface Assignment {
  readonly assigned: ReadonlyMap<string, string>;
  /** Both describe the names before this push. */
  readonly storedOf: (name: string) => string;
  readonly isKnown: (name: string) => boolean;
}

/** Refuses a `@renamed` that would not supply the data that its author expects. */
function checkSources(
  { declared, published }: Scope,
  { assigned, storedOf, isKnown }: Assignment,
  problems: Problems,
): void {
  const dropped = published.filter((name) => ![...assigned.values()].includes(storedOf(name)));
  for (const [name, one] of declared) {
    const node = findDirective(one.directives, 'renamed')?.args.get('from')?.node;
    const [former, stored] = [formerNames(one), assigned.get(name)];
    if (!node || former.length === 0) continue;
    const subject = `${name} cannot be renamed from "${former.join('", "')}"`;
    if (
      published.includes(name) &&
      !former.some((old) => [old, storedOf(old)].includes(stored ?? ''))
    ) {
      const hint = `Remove @renamed. To give up the data of ${name}, first push a schema without it.`;
      problems.add(node, `${subject}, because it already exists and has other data.`, hint);
    } else if (![name, ...former].some(isKnown) && dropped.length > 0) {
      const fallback = `Write the name that it has now, or remove ${dropped.join(', ')} in a separate push.`;
      const message = `${subject}, which the current schema does not have.`;
      problems.add(node, message, suggest(former[0] ?? '', dropped, fallback));
    }
  }
}

/** Refuses a field that would get the values of a removed one because an object has been given another type. */
export function checkRestoredFields(
  models: readonly Model[],
  deps: { previous: Previous | undefined; declarations: Declarations; problems: Problems },
): void {
  for (const { kind, type, field } of findRemovals(deps.previous ?? noPrevious, models)) {
    const declared = deps.declarations.objects.get(type)?.fields.get(field ?? '');
    if (kind !== 'restored' || !declared || sourcesOf(declared).length > 0) continue;
    const { name } = declared.node;
    const message = `${type}.${name.value} would get the values of a removed field, from objects that had another type.`;
    const hint = `To start empty, use another name. To keep those values, add @renamed(from: "${name.value}").`;
    deps.problems.add(name, message, hint);
  }
  for (const { type, field, removed } of findUncovered(deps.previous ?? noPrevious, models)) {
    const declared = deps.declarations.objects.get(type)?.fields.get(field);
    if (!declared) continue;
    const message = `${type}.${field} cannot become JSON, which would show the stored values of the removed field ${removed}.`;
    const hint = 'Give the JSON field another name, or first bring the removed field back.';
    deps.problems.add(declared.node.name, message, hint);
  }
}
