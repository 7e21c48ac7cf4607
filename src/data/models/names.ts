import type { Model, ModelNames } from './model.ts';
import { indexApiName } from './aliases.ts';

type Named = Pick<Model, 'name' | 'names'>;

/** Returns the name of a model's GraphQL type. `model.name` is its keyspace, and identifies it everywhere else. */
export const typeNameOf = ({ name, names }: Named): string => names.type ?? name;

/** Returns the name of a generated or built-in type, which gives way if the schema file declares that name. */
export function generatedName({ names }: Pick<Model, 'names'>, preferred: string): string {
  return names.yielded?.[preferred] ?? preferred;
}

/** Returns the names of the types that are generated for a model's type. `named` maps each preferred name. */
export function typeNames(type: string, named = (preferred: string): string => preferred) {
  return {
    meta: named(`${type}Meta`),
    version: named(`${type}Version`),
    connection: named(`${type}Connection`),
    edge: named(`${type}Edge`),
    payload: named(`${type}Payload`),
    event: named(`${type}Event`),
    changed: named(`${type}Changed`),
    left: named(`${type}Left`),
    // These never give way, because a client that starts offline must derive them.
    createInput: `Create${type}Input`,
    updateInput: `Update${type}Input`,
  } as const;
}

/** Returns the names that a model's generated types have in its API. */
export function typesOf(model: Named) {
  return typeNames(typeNameOf(model), (preferred) => generatedName(model, preferred));
}

/** The fields beside the record in a payload, and in the event of a change. */
export const payloadFields: readonly string[] = ['id', 'revision', 'writeId', 'receipt', 'session'];
export const changedFields: readonly string[] = ['cursor', 'transactionId', 'session'];

/** Returns the name of one of those fields, which gives way to the record of a model such as `Session`. */
export function besideRecord({ names }: Pick<Model, 'names'>, field: string): string {
  return freeName(field, (name) => name === names.one);
}

/** Returns the names of a model's root fields, except those of its indexes. */
export function rootFields(model: Named) {
  const { names } = model;
  const type = typeNameOf(model);
  return {
    get: names.one,
    list: names.many,
    create: `create${type}`,
    update: `update${type}`,
    delete: `delete${type}`,
    changed: `${names.one}Changed`,
    listChanged: `${names.many}Changed`,
  } as const;
}

/** Returns a model's root fields with those of its indexes, as `Query.task`. */
export function rootFieldPaths(model: Model): readonly string[] {
  const fields = rootFields(model);
  const byIndex = model.indexes.map((index) => indexFields(model, indexApiName(index)));
  const under = (root: string, names: readonly string[]) => names.map((name) => `${root}.${name}`);
  return [
    ...under('Query', [fields.get, fields.list, ...byIndex.map(({ find }) => find)]),
    ...under('Mutation', [fields.create, fields.update, fields.delete]),
    ...under('Subscription', [fields.changed, fields.listChanged]),
    ...under(
      'Subscription',
      byIndex.map(({ changed }) => changed),
    ),
  ];
}

/** Returns the names of an index's query and subscription. */
export function indexFields({ names }: Pick<Model, 'names'>, index: string) {
  const find = names.many + upperFirst(index);
  return { find, changed: `${find}Changed` } as const;
}

/** Returns the preferred name of the query that reads one record by a unique index. */
export const lookupName = ({ names }: Pick<Model, 'names'>, index: string): string =>
  names.one + upperFirst(index);

/** Appends underscores until the name is free. Generated names give way to declared ones in this manner. */
export function freeName(preferred: string, isTaken: (name: string) => boolean): string {
  let name = preferred;
  while (isTaken(name)) name += '_';
  return name;
}

/** Returns the name of an argument or operator, such as `where` or `not`, that stands beside these fields. */
export function nameBeside(
  fields: readonly { readonly name: string }[],
  preferred: string,
): string {
  return freeName(preferred, (name) => fields.some((field) => field.name === name));
}

export const inputName = (embeddedType: string): string => `${embeddedType}Input`;
export const rangeName = (scalar: string): string => `${scalar}Range`;
export const counterInputName = (scalar: string): string => `${scalar}CounterInput`;
export const setInputName = (itemType: string): string => `${itemType}SetInput`;

/** Returns the name of the index that `@unique` declares. */
export const uniqueIndexName = (field: string): string => `by${upperFirst(field)}`;

export function modelNames(model: string, plural?: string): ModelNames {
  const one = lowerFirstWord(model);
  return { one, many: plural === undefined ? pluralize(one) : lowerFirstWord(plural) };
}

export function upperFirst(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1);
}

/** Treats a leading acronym as one word: `APIKey` becomes `apiKey`, and `URLs` becomes `urls`. */
function lowerFirstWord(name: string): string {
  return name.replace(/^[A-Z]+(?=s$|[^a-z]|$)|^[A-Z]/, (word) => word.toLowerCase());
}

const irregularPlurals = new Map(
  Object.entries({
    child: 'children',
    criterion: 'criteria',
    echo: 'echoes',
    epoch: 'epochs',
    foot: 'feet',
    half: 'halves',
    hero: 'heroes',
    knife: 'knives',
    leaf: 'leaves',
    life: 'lives',
    man: 'men',
    matrix: 'matrices',
    mouse: 'mice',
    person: 'people',
    potato: 'potatoes',
    quiz: 'quizzes',
    shelf: 'shelves',
    tomato: 'tomatoes',
    tooth: 'teeth',
    vertex: 'vertices',
    wife: 'wives',
    wolf: 'wolves',
    woman: 'women',
  }),
);

const uncountable = new Set([
  ...['data', 'equipment', 'feedback', 'fish', 'information', 'media', 'metadata'],
  ...['people', 'children', 'sheep', 'software', 'staff'],
]);

/**
 * Pluralizes the last word. A word that has no plural, or already is one, gets `List`, because the two root fields
 * need different names. Tenants' clients depend on the results, so these rules must never change.
 */
function pluralize(name: string): string {
  const start = Math.max(0, name.search(/[A-Z][a-z]*$/));
  const word = name.slice(start).toLowerCase();
  const irregular = irregularPlurals.get(word);
  if (irregular) return name.slice(0, start + 1) + irregular.slice(1);
  if (uncountable.has(word)) return `${name}List`;
  if (name.endsWith('sis')) return `${name.slice(0, -2)}es`;
  if (/(ss|us|is|ias|vas|las|x|z|ch|sh)$/.test(name)) return `${name}es`;
  if (name.endsWith('s')) return `${name}List`;
  return /[^aeiou]y$/.test(name) ? `${name.slice(0, -1)}ies` : `${name}s`;
}
