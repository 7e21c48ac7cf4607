/** Completes the errors of a mutation whose variables have the wrong type, so that a form can show all of its mistakes. */
import {
  getOperationAST,
  GraphQLError,
  Kind,
  locatedError,
  OperationTypeNode,
  valueFromASTUntyped,
  type ValueNode,
} from 'graphql';
import { memoize } from '../../../../base/runtime/memoize.ts';
import { apiShapeOf } from '../../../../data/models/aliases.ts';
import type { Model } from '../../../../data/models/model.ts';
import { rootFields } from '../../../../data/models/names.ts';
import { FieldChecker } from '../../../../data/models/validation/field-checker.ts';
import {
  invalidFieldsError,
  type FieldError,
} from '../../../../data/models/validation/field-errors.ts';
import { isMembers, memberOf, memberPath } from '../../../../data/models/validation/misfit.ts';
import { canAccessKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import { rootFieldsOf } from '../../documents/selected-fields.ts';
import type { Operation } from '../../execution/runner.ts';
import { invalidVariableField } from '../../variable-errors.ts';
import type { ServedApi } from '../endpoints/served-api.ts';
import { writeNamesOf } from './write-names.ts';

const modelsByField = memoize(
  ({ compiled, base }: ServedApi) =>
    new Map(
      [...writeNamesOf(compiled, base)].flatMap(([model, names]) =>
        Object.values({ ...rootFields(model), ...names }).map((name) => [name, model] as const),
      ),
    ),
);

/** Patterns take time, and these checks run without a pause. */
const maxInputs = 4;

export function withInputErrors(
  errors: readonly GraphQLError[],
  { document, operationName, variables, context }: Operation,
  served: ServedApi | undefined,
): readonly GraphQLError[] {
  const operation = getOperationAST(document, operationName);
  if (!served || operation?.operation !== OperationTypeNode.MUTATION) return errors;
  const inputs = rootFieldsOf(document, operation).flatMap((field) => {
    const argument = field.arguments?.find(({ name }) => /^inputs?$/.test(name.value));
    const model = modelsByField(served).get(field.name.value);
    if (!argument || !model) return [];
    // No field has this name, so it marks the paths that start with a position.
    const root = argument.name.value === 'inputs' ? '#' : '';
    return { model, node: argument.value, root, mayBeSkipped: Boolean(field.directives?.length) };
  });
  const paths = new Map(inputs.flatMap(({ node, root }) => variablePaths(node, root)));
  const blamed = new Set<string | undefined>();
  const placed = errors.map((error) => {
    const [node] = error.nodes ?? [];
    const path =
      node?.kind === Kind.VARIABLE_DEFINITION ? paths.get(node.variable.name.value) : undefined;
    const field = invalidVariableField(error, path);
    blamed.add(field?.path);
    if (!path || !field) return error;
    const [start = '', index] = /^#(?:\[(\d+)\])?\.?/.exec(field.path) ?? [];
    const fields = [
      {
        path: field.path.slice(start.length) || 'inputs',
        message: field.message.slice(0, 500).toWellFormed(),
      },
    ];
    return new GraphQLError(error.message, {
      nodes: node ?? null,
      extensions: {
        ...error.extensions,
        code: 'BAD_USER_INPUT',
        fields,
        ...(index && { index: Number(index) }),
      },
    });
  });
  for (const { model, node, root, mayBeSkipped } of inputs.slice(0, maxInputs)) {
    if (root || mayBeSkipped || !canAccessKeyspace(context.principal, model.name)) continue;
    const failed = failedChecks(model, valueFromASTUntyped(node, variables)).filter(
      ({ path }) => !blamed.has(path),
    );
    if (failed.length > 0) placed.push(locatedError(invalidFieldsError(model.shape, failed), node));
  }
  return placed;
}

/** Returns the name of each variable in an input, with the path of the field that it fills. */
function variablePaths(node: ValueNode, path: string): [string, string][] {
  if (node.kind === Kind.VARIABLE) return [[node.name.value, path]];
  if (node.kind === Kind.LIST)
    return node.values.flatMap((item, at) => variablePaths(item, `${path}[${at}]`));
  if (node.kind !== Kind.OBJECT) return [];
  return node.fields.flatMap(({ name, value }) =>
    variablePaths(value, memberPath(path, name.value)),
  );
}

function failedChecks(model: Model, input: unknown): readonly FieldError[] {
  if (!isMembers(input)) return [];
  const { fields, objects } = apiShapeOf(model);
  const checker = new FieldChecker(objects);
  for (const field of fields) {
    const { name, type, merge } = field;
    const value = memberOf(input, name);
    if (merge && type.kind === 'list' && isMembers(value))
      for (const item of [value['add']].flat())
        checker.checkValue(field, { type: type.item, path: `${name}[]` }, item);
    else checker.checkValue(field, { type, path: name }, value);
  }
  return checker.errors;
}
