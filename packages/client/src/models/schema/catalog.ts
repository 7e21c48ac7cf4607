/** Describes a tenant's models, as the `models` field returns them. */

export type Values = Readonly<Record<string, unknown>>;

export type FieldType =
  | {
      readonly kind: 'scalar' | 'enum' | 'object';
      readonly name: string;
      /** The scalars that earlier pushes gave the field. */
      readonly formerTypes?: readonly string[];
      /** The stored name of each renamed enum value, by its current name and then by its earlier ones. */
      readonly storedValues?: Readonly<Record<string, string>>;
    }
  | { readonly kind: 'list'; readonly item: FieldType };

/** The arguments of `@check`. */
export interface FieldCheck {
  readonly min?: number;
  readonly max?: number;
  /** The `min` and `max` of a scalar that is stored as a string. */
  readonly exact?: { readonly min?: string; readonly max?: string };
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly pattern?: string;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly message?: string;
}

export interface Field {
  readonly name: string;
  readonly type: FieldType;
  readonly isRequired: boolean;
  /** JSON text. */
  readonly defaultValue?: string;
  /** Takes the place of `defaultValue` in new records. */
  readonly newDefault?: string;
  readonly merge?: 'counter' | 'set';
  /** From `@counter(min, max)`. */
  readonly bounds?: Pick<FieldCheck, 'min' | 'max'>;
  readonly check?: FieldCheck;
  readonly isImmutable?: true;
  /** Set if the field has a READ rule, so that null may stand for a hidden value. */
  readonly isPrivate?: true;
  readonly isCaseInsensitive?: true;
  readonly ignoresAccents?: true;
  readonly isSearchable?: true;
  /** The current name, if this one is from `@renamed`. */
  readonly aliasOf?: string;
  /** The stored name, if it is not `name`. */
  readonly storedAs?: string;
  /** Set if the gateway gives the field its value, by the directive of this name. */
  readonly setTo?: 'createdBy' | 'createdAt' | 'updatedAt';
}

/** A field that the gateway's server code adds to a model. */
export interface ComputedField {
  readonly name: string;
  readonly isRequired?: true;
  /** The empty value of a required field's type, if it has one. */
  readonly empty?: unknown;
}

export interface ModelIndex {
  readonly name: string;
  readonly fields: readonly string[];
}

export type Relation = { readonly name: string; readonly model: string } & (
  | { readonly kind: 'belongsTo'; readonly field: string; readonly isRequired?: true }
  | { readonly kind: 'hasMany'; readonly index: string }
);

export interface Model {
  /** The name of its GraphQL type, by which the client knows it. */
  readonly name: string;
  /** Set if it differs from `name`. */
  readonly keyspace?: string;
  /** The current name, if this one is from `@renamed`. Both models have the same records. */
  readonly aliasOf?: string;
  readonly names: {
    readonly one: string;
    readonly many: string;
    /** A gateway sends the keyspace as `name`, and the type's name here if that differs. */
    readonly type?: string;
    /** The generated and built-in types that have given way to declared ones, with their names. */
    readonly yielded?: Readonly<Record<string, string>>;
  };
  readonly shape: {
    readonly fields: readonly Field[];
    readonly objects: Readonly<Record<string, readonly Field[]>>;
    readonly isGenerated?: true;
    /** The stored names of the fields in `@generated(from:)`. */
    readonly derivedFrom?: readonly string[];
    /** The stored name of the field whose hash starts each ID. */
    readonly partitionBy?: string;
  };
  readonly settings?: {
    readonly defaultReadLevel?: string;
    readonly defaultWriteLevel?: string;
    readonly defaultMaxStalenessMs?: number;
  };
  readonly indexes: readonly ModelIndex[];
  readonly relations: readonly Relation[];
  readonly computedFields?: readonly ComputedField[];
  /** Older gateways do not have the query API. */
  readonly queryNames?: {
    readonly filter: string;
    readonly order: string;
    /** The root field of each unique index, by the index's name. */
    readonly lookups: Readonly<Record<string, string>>;
  };
  /** The names of these mutations and of a batch's result type give way to names that are taken. Older gateways do not have them. */
  readonly writeNames?: Readonly<
    Record<'upsert' | 'createMany' | 'updateMany' | 'deleteMany' | 'result', string>
  >;
}

export type WriteKind = 'create' | 'update' | 'delete' | 'upsert';

/** The meaning of a generated root field. */
export interface RootField {
  readonly kind: 'get' | 'lookup' | 'list' | 'feed' | WriteKind;
  readonly model: Model;
  readonly index?: ModelIndex;
  readonly isBatch?: true;
}

export interface CatalogData {
  readonly version: number;
  readonly models: readonly Model[];
}

/** One version of a tenant's models. */
export class ModelCatalog implements CatalogData {
  readonly version: number;
  readonly models: readonly Model[];
  readonly #byName: ReadonlyMap<string, Model>;
  readonly #roots = new Map<string, RootField>();

  constructor(data: CatalogData) {
    const models = namedByType(data.models);
    this.version = data.version;
    this.models = models;
    this.#byName = new Map(models.map((model) => [model.name, model]));
    for (const model of models) this.#addRoots(model);
  }

  model(name: string): Model | undefined {
    return this.#byName.get(name);
  }

  /** `operation` is `query`, `mutation` or `subscription`. */
  root(operation: string, field: string): RootField | undefined {
    return this.#roots.get(`${operation} ${field}`);
  }

  #addRoots(model: Model): void {
    const { one } = model.names;
    this.#roots.set(`query ${one}`, { kind: 'get', model });
    this.#roots.set(`subscription ${one}Changed`, { kind: 'feed', model });
    const { writeNames } = model;
    if (writeNames) this.#roots.set(`mutation ${writeNames.upsert}`, { kind: 'upsert', model });
    for (const kind of ['create', 'update', 'delete'] as const) {
      this.#roots.set(`mutation ${kind}${model.name}`, { kind, model });
      const many = writeNames?.[`${kind}Many`];
      if (many) this.#roots.set(`mutation ${many}`, { kind, model, isBatch: true });
    }
    for (const index of [undefined, ...model.indexes]) {
      const name = listFieldOf(model, index);
      this.#roots.set(`query ${name}`, { kind: 'list', model, ...(index && { index }) });
      this.#roots.set(`subscription ${name}Changed`, { kind: 'feed', model });
    }
    for (const [indexName, name] of Object.entries(model.queryNames?.lookups ?? {})) {
      const index = model.indexes.find((one) => one.name === indexName);
      if (index) this.#roots.set(`query ${name}`, { kind: 'lookup', model, index });
    }
  }
}

/** Applying it twice changes nothing, so a stored catalog can pass through it again. */
function namedByType(models: readonly Model[]): readonly Model[] {
  if (models.every(({ names }) => names.type === undefined)) return models;
  if (models.some(({ keyspace }) => keyspace !== undefined)) return models;
  // A model comes after its aliases, so relations lead to it.
  const types = new Map(models.map(({ name, names }) => [name, names.type]));
  const typeOf = (name: string): string => types.get(name) ?? name;
  return models.map((model) => ({
    ...model,
    name: model.names.type ?? model.name,
    keyspace: keyspaceOf(model),
    relations: model.relations.map((relation) => ({ ...relation, model: typeOf(relation.model) })),
  }));
}

export const keyspaceOf = ({ keyspace, name }: Model): string => keyspace ?? name;

export function computedFieldOf(model: Model | undefined, name: string): ComputedField | undefined {
  return model?.computedFields?.find((field) => field.name === name);
}

/** Returns the name of a generated or built-in type, such as `Cursor`. */
export function generatedName({ names }: Model, preferred: string): string {
  return names.yielded?.[preferred] ?? preferred;
}

/** Returns the name of one of a model's generated types, such as its `Connection`. */
export function modelType(model: Model, suffix: string): string {
  return generatedName(model, model.name + suffix);
}

/** Returns the name of a field of a payload or an event, which gives way to the record of a model such as `Revision`. */
export function besideRecord({ names }: Model, field: string): string {
  return nameBeside([names.one], field);
}

/** Returns the root field that lists a model by an index, or else by ID. */
export function listFieldOf({ names }: Model, index: ModelIndex | undefined): string {
  const name = index?.name ?? '';
  return names.many + name.charAt(0).toUpperCase() + name.slice(1);
}

/** Returns the name of an argument or operator, such as `where` or `not`, that stands beside fields of these names. */
export function nameBeside(fields: readonly string[], preferred: string): string {
  return fields.includes(preferred) ? nameBeside(fields, `${preferred}_`) : preferred;
}

/** Returns the type itself, or the type of a list's elements. */
export function namedTypeOf(type: FieldType): Exclude<FieldType, { kind: 'list' }> {
  return type.kind === 'list' ? namedTypeOf(type.item) : type;
}

/** Returns the cache ID of a record. */
export function recordKey(model: string, id: string): string {
  return `${model}:${id}`;
}

export function revisionOf(record: unknown): unknown {
  return membersOf(membersOf(record)['_meta'])['revision'];
}

/** Reads a response or an argument as an object. Anything else has no members. */
export function membersOf(value: unknown): Values {
  return typeof value === 'object' && value !== null ? (value as Values) : {};
}
