import { validate, visit, type DocumentNode, type GraphQLError, type GraphQLSchema } from 'graphql';
import { StoreError } from '../../base/errors.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';
import type { Role } from '../../security/tenancy/principal.ts';
import { validateDocument } from './documents/documents.ts';
import { buildRoleSchema, createRoleSchema } from './role-schema.ts';

/** Hides the parts of the schema that a role cannot use from introspection and validation errors. */
export interface VisibleSchemas {
  /**
   * Returns the schema to execute a document against: the role's filtered schema if the document uses introspection,
   * otherwise the full one. Throws FORBIDDEN if an introspecting document also selects hidden fields.
   */
  schemaFor(schema: GraphQLSchema, document: DocumentNode, role: Role): GraphQLSchema;
  /**
   * Revalidates an invalid document against the role's schema, so that "Did you mean" suggestions do not reveal hidden
   * fields.
   */
  errorsFor(
    schema: GraphQLSchema,
    document: DocumentNode,
    role: Role,
    errors: readonly GraphQLError[],
  ): readonly GraphQLError[];
  /** Builds the role's schema ahead of the other methods, which cannot pause. Returns undefined if they need none. */
  prepare(schema: GraphQLSchema, role: Role): Steps<void> | undefined;
  /** Forgets the results about documents. */
  clear(): void;
  /** Forgets the roles' schemas. */
  dropRoles(): void;
}

interface View {
  readonly schema: GraphQLSchema;
  readonly isValid: WeakMap<DocumentNode, boolean>;
  readonly errors: WeakMap<DocumentNode, readonly GraphQLError[]>;
}

export const isIntrospective = memoize(usesIntrospection);

/** `onCreate` receives each role's schema when it is first needed, before it is kept. */
export function createVisibleSchemas(
  introspection: 'everything' | 'by role',
  onCreate?: (roleSchema: GraphQLSchema) => void,
): VisibleSchemas {
  // Keyed by schema, because a plugin can replace the schema at any time.
  let rolesBySchema = new WeakMap<GraphQLSchema, Map<Role, GraphQLSchema>>();
  let views = new WeakMap<GraphQLSchema, View>();
  const find = (schema: GraphQLSchema, role: Role) => rolesBySchema.get(schema)?.get(role);
  const keep = (schema: GraphQLSchema, role: Role, roleSchema: GraphQLSchema): GraphQLSchema => {
    onCreate?.(roleSchema);
    const roles = rolesBySchema.get(schema) ?? new Map<Role, GraphQLSchema>();
    rolesBySchema.set(schema, roles.set(role, roleSchema));
    return roleSchema;
  };
  const viewOf = (full: GraphQLSchema, role: Role): View => {
    const schema = find(full, role) ?? keep(full, role, createRoleSchema(full, role));
    const view = views.get(schema) ?? { schema, isValid: new WeakMap(), errors: new WeakMap() };
    views.set(schema, view);
    return view;
  };
  function* build(schema: GraphQLSchema, role: Role): Steps<void> {
    const built = yield* buildRoleSchema(schema, role);
    if (!find(schema, role)) keep(schema, role, built);
  }
  return {
    prepare: (schema, role) =>
      introspection === 'everything' || find(schema, role) ? undefined : build(schema, role),
    clear: () => void (views = new WeakMap()),
    dropRoles: () => void (rolesBySchema = new WeakMap()),
    schemaFor(schema, document, role) {
      if (introspection === 'everything' || !isIntrospective(document)) return schema;
      const view = viewOf(schema, role);
      const isValid = view.isValid.get(document) ?? validate(view.schema, document).length === 0;
      view.isValid.set(document, isValid);
      if (isValid) return view.schema;
      throw new StoreError(
        'FORBIDDEN',
        `Document combines introspection with fields that the ${role} role cannot use.`,
        { role },
      );
    },
    errorsFor(schema, document, role, errors) {
      if (introspection === 'everything') return errors;
      const view = viewOf(schema, role);
      const visibleErrors = view.errors.get(document) ?? validateDocument(view.schema, document);
      view.errors.set(document, visibleErrors);
      // If the standard rules find nothing, the errors come from a plugin's rules.
      return visibleErrors.length > 0 ? visibleErrors : errors;
    },
  };
}

function usesIntrospection(document: DocumentNode): boolean {
  let found = false;
  visit(document, {
    Field: ({ name: { value } }) => {
      found ||= value === '__schema' || value === '__type';
    },
  });
  return found;
}
