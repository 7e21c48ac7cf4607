import { print } from 'graphql';
import type { Field } from '../../data/models/model.ts';
import type { FieldDeclaration } from './declarations.ts';
import { findDirective } from './directives.ts';
import type { Problems } from './problems.ts';

export function readCaseInsensitive(
  { type }: Field,
  { directives, node }: FieldDeclaration,
  problems: Problems,
): Pick<Field, 'isCaseInsensitive' | 'ignoresAccents'> | undefined {
  const directive = findDirective(directives, 'caseInsensitive');
  if (!directive) return undefined;
  const item = type.kind === 'list' ? type.item : type;
  if (item.kind === 'scalar' && item.name === 'String') {
    const ignoresAccents = directive.args.get('ignoreAccents')?.value === true;
    return { isCaseInsensitive: true, ...(ignoresAccents && { ignoresAccents }) };
  }
  const message = `@caseInsensitive cannot be used on the type ${print(node.type)}.`;
  const hint =
    item.kind === 'object'
      ? `Move it to a String field of ${item.name}.`
      : 'Remove it, or use String or a list of strings.';
  problems.add(directive.node, message, hint);
  return undefined;
}

export function readSearchable(
  { type }: Field,
  { directives, node }: FieldDeclaration,
  problems: Problems,
): Pick<Field, 'isSearchable'> | undefined {
  const directive = findDirective(directives, 'searchable');
  if (!directive) return undefined;
  if (type.kind === 'scalar' && type.name === 'String') return { isSearchable: true };
  const hint =
    type.kind === 'list'
      ? 'Remove it. To find an element of a list, use @index and the filter "has".'
      : 'Remove it, or use String.';
  problems.add(directive.node, `@searchable cannot be used on the type ${print(node.type)}.`, hint);
  return undefined;
}
