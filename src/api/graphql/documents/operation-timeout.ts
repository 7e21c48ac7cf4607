import {
  getOperationAST,
  Kind,
  valueFromASTUntyped,
  type ArgumentNode,
  type DocumentNode,
} from 'graphql';
import { defaultTimeoutMs, type TimeoutRules } from '../../../data/service/request/request-plan.ts';
import { rootFieldsOf } from './selected-fields.ts';

interface Operation {
  readonly document: DocumentNode;
  readonly operationName: string | undefined;
  readonly variables: Readonly<Record<string, unknown>> | undefined;
}

/** The arguments whose length adds to the default timeout. */
const batchArguments = ['items', 'keys', 'checks', 'writes'];

/**
 * Returns the longest timeout of an operation's root fields, which bounds its wait before it executes. The document
 * need not be valid. An invalid `timeoutMs` is ignored, and left for the field to reject.
 */
export function operationTimeoutMs(
  { document, operationName, variables = {} }: Operation,
  rules: TimeoutRules,
): number {
  const operation = getOperationAST(document, operationName);
  if (!operation) return rules.requestMs;
  const argument = (node: { arguments?: readonly ArgumentNode[] } | undefined, name: string) => {
    const value = node?.arguments?.find((each) => each.name.value === name)?.value;
    if (value?.kind !== Kind.VARIABLE) return value && valueFromASTUntyped(value, variables);
    const fallback = operation.variableDefinitions?.find(
      ({ variable }) => variable.name.value === value.name.value,
    )?.defaultValue;
    return variables[value.name.value] ?? (fallback && valueFromASTUntyped(fallback));
  };
  const directive = operation.directives?.find(({ name }) => name.value === 'consistency');
  const fields = rootFieldsOf(document, operation);
  // The fields of a `@transaction` are the keys of one batch.
  const minItems = operation.directives?.some(({ name }) => name.value === 'transaction')
    ? fields.length
    : 0;
  const timeouts = fields.map((field) => {
    const named = argument(field, 'timeoutMs') ?? argument(directive, 'timeoutMs');
    if (typeof named === 'number' && named >= 1 && named <= rules.requestMaxMs) return named;
    const items = batchArguments.flatMap((name) => argument(field, name) ?? []).length;
    return defaultTimeoutMs(rules, Math.max(items, minItems));
  });
  return timeouts.length === 0 ? rules.requestMs : Math.max(...timeouts);
}
