import { valueFromASTUntyped } from 'graphql';
import type { Field } from '../../../models/model.ts';
import type { FieldDeclaration } from './declarations.ts';
import { findDirective } from './directives.ts';

const setters = ['createdBy', 'createdAt', 'updatedAt'] as const;

/** Reads the directives that limit who sets a model's field, and to what. */
export function readProtection({
  directives,
}: FieldDeclaration): Pick<Field, 'isImmutable' | 'setTo' | 'bounds'> {
  const setTo = setters.find((name) => findDirective(directives, name));
  const isImmutable = findDirective(directives, 'immutable') ?? (setTo && setTo !== 'updatedAt');
  const limits = findDirective(directives, 'counter')?.node.arguments ?? [];
  const bounds = limits.map(({ name, value }) => [name.value, valueFromASTUntyped(value)] as const);
  return {
    ...(isImmutable ? { isImmutable: true } : {}),
    ...(setTo && { setTo }),
    ...(bounds.length > 0 && { bounds: Object.fromEntries(bounds) }),
  };
}
