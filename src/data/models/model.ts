import type { RegionCopies } from '../../replication/placement/regions.ts';
import type { Rule } from '../rules/rule.ts';

/** The scalars that every API has. Their names are reserved. */
export const baseScalarNames = [
  'ID',
  'String',
  'Int',
  'Float',
  'Boolean',
  'DateTime',
  'JSON',
] as const;

/** An API has these only if a field uses them. A schema can declare its own types with these names, so test `kind` too. */
export const exactScalarNames = ['Date', 'Decimal', 'BigInt'] as const;

export const scalarNames = [...baseScalarNames, ...exactScalarNames] as const;

export type ExactScalarName = (typeof exactScalarNames)[number];

export type ScalarName = (typeof scalarNames)[number];

export type FieldType =
  /** `formerTypes` are those whose values the field has taken over. They decide its stored form. */
  | {
      readonly kind: 'scalar';
      readonly name: ScalarName;
      readonly formerTypes?: readonly ScalarName[];
    }
  /** `storedValues` has the stored name of each renamed value, by its current name and then by its aliases. */
  | { readonly kind: 'enum'; readonly name: string; readonly storedValues?: StoredNames }
  /** A type without `@model`, whose value is stored inside the record. */
  | { readonly kind: 'object'; readonly name: string }
  | { readonly kind: 'list'; readonly item: FieldType; readonly isItemRequired: boolean };

/** A member of a record's JSON. `id` is not one: it is the record's key. */
export interface Field {
  readonly name: string;
  readonly type: FieldType;
  readonly isRequired: boolean;
  /** JSON text in the stored form. It is read in place of a missing member. See also `creationDefault`. */
  readonly defaultValue?: string;
  /** Set if a push has changed the default. Creations store this one, and `defaultValue` stays for the older records. */
  readonly newDefault?: string;
  /** From `@counter` or `@set`. */
  readonly merge?: 'counter' | 'set';
  /** From `@counter(min, max)`. */
  readonly bounds?: Bounds;
  /** From `@immutable`, and implied by `@createdBy` and `@createdAt`. Only a model's own fields can have it. */
  readonly isImmutable?: true;
  /** Set if the gateway gives the field its value, by the directive of this name. */
  readonly setTo?: 'createdBy' | 'createdAt' | 'updatedAt';
  /** From `@check`. */
  readonly check?: FieldCheck;
  /** From `@caseInsensitive`: filters, order and indexes use the `foldCase` of a string, or of each string in a list. */
  readonly isCaseInsensitive?: true;
  /** From `@caseInsensitive(ignoreAccents: true)`: they use `foldAccents` instead. `isCaseInsensitive` is set too. */
  readonly ignoresAccents?: true;
  /** From `@searchable`. Only a model's own String fields can have it. */
  readonly isSearchable?: true;
  /** Only in an `apiShape`: the member that holds the field. Default: `name`. */
  readonly storedAs?: string;
  /** Only in an `apiShape`: the current name, if this one is from `@renamed`. */
  readonly aliasOf?: string;
}

/** Both limits are inclusive. */
export interface Bounds<Value = number> {
  readonly min?: Value;
  readonly max?: Value;
}

export interface FieldCheck extends Bounds {
  /** The `min` and `max` of an exact scalar, in its stored form. */
  readonly exact?: Bounds<string>;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly pattern?: string;
  /** These two limit the length of the field's list. The others apply to each element. */
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly message?: string;
}

/** Everything that is needed to validate a record. It is plain JSON, and is stored with the model's keyspace. */
export interface RecordShape {
  readonly name: string;
  readonly fields: readonly Field[];
  /** The stored values of the enums that the fields use, by name. */
  readonly enums: Readonly<Record<string, readonly string[]>>;
  /** The fields of the object types that the fields use, by name. */
  readonly objects: Readonly<Record<string, readonly Field[]>>;
  /**
   * The fields with a default that an index or a rule reads, and that writes must store. A keyspace's copy of the shape
   * lists only those that all its records have; see `shapeToStore`.
   */
  readonly queriedDefaults?: readonly string[];
  /** Set in a keyspace's copy once an index or a rule has read a default that its records can lack. */
  readonly impliesDefaults?: true;
  /** Makes `has`, `in` and `size` see the defaults that a record lacks. Rules that an earlier release stored do not. */
  readonly showsDefaults?: true;
  /** From `@generated`: a USER cannot choose a record's ID. */
  readonly isGenerated?: true;
  /** From `@generated(from:)`: the stored names of the fields whose `derivedId` is each record's ID. */
  readonly derivedFrom?: readonly string[];
  /** From `@model(partitionBy:)`: the stored name of the field whose `partitionPrefix` starts each record's ID. */
  readonly partitionBy?: string;
  /** From `@belongsTo(onDelete:)`. Absent if there are none. */
  readonly cascades?: readonly Cascade[];
  /** Set if some model's `cascades` refer to this one. */
  readonly isParent?: true;
  /** From `@allow` on fields. Absent if there are none. Only an ADMIN may see them. */
  readonly fieldRules?: readonly FieldRule[];
  /** From `@belongsTo(mustExist: true)`. Absent if there are none. */
  readonly references?: readonly Reference[];
}

export type Reference = Pick<Cascade, 'field' | 'parent'>;

/** A further condition on one field, which it names as it is stored. */
export interface FieldRule extends Rule {
  readonly field: string;
}

/** The action on the records whose `field` holds the ID of a deleted record. */
export interface Cascade {
  readonly field: string;
  /** The keyspace of the model that `field` refers to. */
  readonly parent: string;
  readonly action: 'CASCADE' | 'SET_NULL';
  /** An index that starts with `field`. */
  readonly index: string;
}

export interface ModelIndex {
  /** `@unique` on a field `name` declares the index `byName`. */
  readonly name: string;
  /** Field names, in order. A list field is indexed by each of its elements. */
  readonly fields: readonly string[];
  readonly isUnique: boolean;
  /** Set if the `@unique` field is renamed: the index's name in the API, and its names from `@renamed`. */
  readonly apiName?: string;
  readonly aliases?: readonly string[];
  /** Set by `withAliasModels`. */
  readonly aliasOf?: string;
}

export type Relation = { readonly aliasOf?: string } &
  /** `field` holds the ID of the other record, or a list of IDs. */
  (
    | {
        readonly kind: 'belongsTo';
        readonly name: string;
        readonly model: string;
        readonly field: string;
        /** From `User!` or `[User!]!`: a missing or hidden record is an error, or is left out of the list. */
        readonly isRequired?: true;
      }
    /** The first field of the other model's `index` holds this record's ID. */
    | {
        readonly kind: 'hasMany';
        readonly name: string;
        readonly model: string;
        readonly index: string;
      }
  );

/** The names of a model in one API. The examples are for `Task`. Read them with the functions in `names.ts`. */
export interface ModelNames {
  /** The name of the GraphQL type, if it differs from the keyspace's. */
  readonly type?: string;
  /** `task`, which is also the field of payloads and events that holds the record. */
  readonly one: string;
  /** `tasks`. The index `byBoard` adds `tasksByBoard` and `tasksByBoardChanged`. */
  readonly many: string;
  /** The generated and built-in types whose names the schema file declares, with the names that they have instead. */
  readonly yielded?: Readonly<Record<string, string>>;
  /** From `@renamed`, newest first. */
  readonly former?: readonly Required<Pick<ModelNames, 'type' | 'one' | 'many'>>[];
}

/** The arguments of `@model`, with the values of the keyspace settings of the same names. */
export type ModelSettings = Readonly<Record<string, string | number | boolean>> & {
  readonly regions?: readonly RegionCopies[];
};

/** A type with `@model`. */
export interface Model {
  /** The name of its keyspace, by which relations and pushes know it too. The API uses `names`. */
  readonly name: string;
  readonly names: ModelNames;
  /** Like `indexes`, `relations` and `rules`, it refers to fields by their stored names. */
  readonly shape: RecordShape;
  /** Set if a field has another name in the API. Read it with `apiShapeOf`. */
  readonly apiShape?: RecordShape;
  /** Set by `withAliasModels`. */
  readonly aliasOf?: string;
  readonly settings: ModelSettings;
  readonly indexes: readonly ModelIndex[];
  readonly relations: readonly Relation[];
  readonly rules: readonly Rule[];
}

/** The keyspace of each model, and the member of each `Keyspace.field` or `Embedded.field`, if its name differs. */
export type StoredNames = Readonly<Record<string, string>>;

/** The result of compiling a tenant's schema file. It is plain JSON. */
export interface CompiledSchema {
  readonly models: readonly Model[];
  /** The generated types and root fields, as SDL with the names of `/app/graphql`. */
  readonly typeDefs: string;
  /** Set if the file takes a built-in or generated name, which earlier releases refuse. */
  readonly takesReservedNames?: true;
  /** Set unless the tenant has had a schema since before its subgraph's shared inputs got a prefix. */
  readonly prefixesSubgraph?: true;
  /** Every push carries these on, so a name finds its data after `@renamed` is removed, and in an earlier file. */
  readonly storedNames?: StoredNames;
  /** The keyspaces, and the `Keyspace.member`s and `Embedded.member`s, that hold the data of removed models and fields. */
  readonly removedNames?: readonly string[];
  /** The removed fields that had another type or default before, by `fieldKey`, for a push that brings them back. */
  readonly removedFields?: Readonly<Record<string, Field>>;
}

export interface SchemaProblem {
  readonly message: string;
  readonly hint: string;
  /** Both count from 1. */
  readonly line: number;
  readonly column: number;
}
