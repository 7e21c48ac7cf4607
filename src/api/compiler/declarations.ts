import type {
  EnumTypeDefinitionNode,
  FieldDefinitionNode,
  ObjectTypeDefinitionNode,
} from 'graphql';
import type { Field, Model } from '../../data/models/model.ts';
import type { Directive } from './directives.ts';
import type { NamedConditions } from './named-conditions.ts';

export interface FieldDeclaration {
  readonly node: FieldDefinitionNode;
  readonly directives: readonly Directive[];
}

export interface StoredField extends FieldDeclaration {
  /** Replaced when the default is read, which needs the fields of all types. */
  field: Field;
}

export interface ObjectDeclaration {
  readonly name: string;
  readonly node: ObjectTypeDefinitionNode;
  readonly directives: readonly Directive[];
  /** The type's `@model`. Undefined for an embedded type. */
  readonly model: Directive | undefined;
  /** Every field, including `id`, relations and invalid fields. */
  readonly fields: ReadonlyMap<string, FieldDeclaration>;
  /** The valid fields that are members of the record's JSON. */
  readonly stored: Map<string, StoredField>;
}

export interface EnumDeclaration {
  readonly name: string;
  readonly node: EnumTypeDefinitionNode;
  readonly values: ReadonlyMap<string, readonly Directive[]>;
}

/** The types of a schema file, by name. */
export interface Declarations {
  readonly objects: ReadonlyMap<string, ObjectDeclaration>;
  readonly enums: ReadonlyMap<string, EnumDeclaration>;
  readonly conditions: NamedConditions;
}

export interface DeclaredModel {
  readonly model: Model;
  readonly declaration: ObjectDeclaration;
}
