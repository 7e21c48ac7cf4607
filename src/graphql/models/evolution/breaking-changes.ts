import {
  buildASTSchema,
  concatAST,
  findBreakingChanges,
  isTypeDefinitionNode,
  parse,
  specifiedScalarTypes,
  visit,
  type DocumentNode,
  type GraphQLSchema,
} from 'graphql';
import type { RecordShape } from '../../../models/model.ts';

/** Returns the changes between two generated APIs that can break a client. */
export function findApiBreaks(beforeTypeDefs: string, afterTypeDefs: string): readonly string[] {
  if (beforeTypeDefs === afterTypeDefs) return [];
  const before = parse(beforeTypeDefs, { noLocation: true });
  const after = parse(afterTypeDefs, { noLocation: true });
  // The built-in types are the same on both sides, so a placeholder can stand for each.
  const builtIn = new Set([...undeclaredTypes(before), ...undeclaredTypes(after)]);
  const scalars = specifiedScalarTypes.map(({ name }) => name);
  const base = parse(
    [
      `type Query { ${scalars.map((name) => `_${name}: ${name}`).join(' ')} }`,
      'type Mutation type Subscription',
      ...[...builtIn].filter((name) => !scalars.includes(name)).map((name) => `scalar ${name}`),
    ].join('\n'),
  );
  const build = (api: DocumentNode): GraphQLSchema =>
    buildASTSchema(concatAST([base, api]), { assumeValid: true });
  return findBreakingChanges(build(before), build(after)).map(({ description }) => description);
}

/** Returns the writes that a model starts to refuse although its API still has their arguments, for imports. */
export function findRefusedInputs(before: RecordShape, after: RecordShape): readonly string[] {
  const { name: model, isGenerated } = after;
  const fields = after.fields.flatMap(({ name, setTo }) => {
    const previous = before.fields.find((field) => field.name === name);
    return setTo && previous && !previous.setTo
      ? `${model}.${name} becomes @${setTo}, so users can no longer set it.`
      : [];
  });
  if (!isGenerated || before.isGenerated) return fields;
  return [`${model}.id becomes @generated, so users can no longer choose it.`, ...fields];
}

function undeclaredTypes(document: DocumentNode): ReadonlySet<string> {
  const names = new Set<string>();
  visit(document, { NamedType: ({ name }) => void names.add(name.value) });
  for (const node of document.definitions)
    if (isTypeDefinitionNode(node)) names.delete(node.name.value);
  return names;
}
