import {
  concatAST,
  extendSchema,
  getDirectiveValues,
  isInterfaceType,
  isObjectType,
  parse,
  visit,
  type DocumentNode,
  type FieldDefinitionNode,
  type GraphQLDirective,
  type GraphQLSchema,
} from 'graphql';
import { roles, type Role } from '../../../security/tenancy/principal.ts';
import { ruleOf, type FieldRule } from '../field-rules.ts';
import { rootTypeNames } from '../../compiler/built-in-names.ts';

const accessDefinition = parse(
  'directive @access(role: Role!, users: Boolean = false, visitors: Boolean = false) on FIELD_DEFINITION',
);

/** Returns the rules of custom fields by `Type.field`. Throws if a rule is invalid, or a root field has none. */
export function readAccessRules(
  builtIn: GraphQLSchema,
  document: DocumentNode,
): ReadonlyMap<string, FieldRule> {
  const schema = extendSchema(builtIn, concatAST([accessDefinition, document]));
  const directive = schema.getDirective('access') as GraphQLDirective;
  const rules = new Map<string, FieldRule>();
  for (const type of Object.values(schema.getTypeMap())) {
    if (!isObjectType(type) && !isInterfaceType(type)) continue;
    for (const { name, astNode } of Object.values(type.getFields())) {
      const coordinate = `${type.name}.${name}`;
      const rule = astNode && readRule(directive, astNode, coordinate);
      if (rule && isInterfaceType(type))
        throw new Error(
          `@access has no effect on the interface field ${coordinate}. Put it on the types that implement ${type.name}.`,
        );
      if (rule) rules.set(coordinate, rule);
      else if (rootTypeNames.includes(type.name) && !ruleOf(type.name, name))
        throw new Error(
          `Field ${coordinate} does not say who may call it. Add a directive such as @access(role: WRITER).`,
        );
    }
  }
  return rules;
}

function readRule(
  directive: GraphQLDirective,
  node: FieldDefinitionNode,
  coordinate: string,
): FieldRule | undefined {
  const problem = `@access on ${coordinate} is invalid.`;
  const expected = `The role must be one of ${roles.join(', ')}`;
  let values;
  try {
    values = getDirectiveValues(directive, node);
  } catch (error) {
    const advice = `${expected}; users and visitors must be true or false.`;
    throw new Error(`${problem} ${(error as Error).message} ${advice}`, { cause: error });
  }
  if (!values) return undefined;
  const role = values['role'] as Role;
  if (role === 'USER')
    throw new Error(
      `${problem} ${expected}. To admit USERs too, add "users: true" or "visitors: true".`,
    );
  const custom = { users: values['users'] === true, visitors: values['visitors'] === true };
  return { role, custom, ...((custom.users || custom.visitors) && { allowsUsers: true }) };
}

export function withoutAccessDirective(document: DocumentNode): DocumentNode {
  return visit(document, { Directive: ({ name }) => (name.value === 'access' ? null : undefined) });
}
