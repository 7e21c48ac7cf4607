import { Kind, type GraphQLResolveInfo, type ValueNode } from 'graphql';
import { badInput } from '../../base/errors.ts';

export type FieldCall = Pick<GraphQLResolveInfo, 'fieldNodes' | 'variableValues'>;

/**
 * Throws BAD_USER_INPUT if one of the named arguments uses a variable that was not supplied. GraphQL drops such an
 * argument or member, which would silently widen what the field selects.
 */
export function checkSupplied(
  { fieldNodes, variableValues }: FieldCall,
  names: readonly string[],
  advice: string,
): void {
  const check = (node: ValueNode, at: string): void => {
    if (node.kind === Kind.VARIABLE && !Object.hasOwn(variableValues, node.name.value))
      throw badInput(
        `Argument "${at}" uses the variable $${node.name.value}, which was not supplied. Supply it, or ${advice}.`,
        at,
      );
    if (node.kind === Kind.LIST)
      node.values.forEach((item, index) => check(item, `${at}[${index}]`));
    if (node.kind === Kind.OBJECT)
      for (const { name, value } of node.fields) check(value, `${at}.${name.value}`);
  };
  for (const { name, value } of fieldNodes[0]?.arguments ?? [])
    if (names.includes(name.value)) check(value, name.value);
}
