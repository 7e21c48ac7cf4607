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
import type { CompiledSchema, RecordShape } from '../../../../data/models/model.ts';
import { prefixesOf } from '../../../compiler/prefixes.ts';
import { typedApi } from '../typed-api.ts';
import { withFormerRelations } from '../endpoints/former-relations.ts';
import { modelsWithTestedDefaults } from '../../../../data/models/rule-fields.ts';

/** Returns the changes between two generated APIs that can break a client. */
export function findApiBreaks(before: CompiledSchema, after: CompiledSchema): readonly string[] {
  const breaks = compareSchemas(before, after);
  const fallback = breaks.length > 0 ? withFormerRelations(after) : undefined;
  if (!fallback) return breaks;
  const remaining = compareSchemas(before, fallback);
  return remaining.length < breaks.length ? remaining : breaks;
}

function compareSchemas(before: CompiledSchema, after: CompiledSchema): readonly string[] {
  const storedApi = ({ typeDefs }: CompiledSchema) => parse(typeDefs, { noLocation: true });
  const breaks =
    before.typeDefs === after.typeDefs ? [] : compareApis(storedApi(before), storedApi(after));
  // The query API would repeat each of these for several types. Alone, it breaks if it loses a lookup or a name.
  if (breaks.length > 0 || before.models.length === 0) return breaks;
  const queryBreaks = compareApis(typedApi(before).document, typedApi(after).document);
  return [...queryBreaks, ...findPrefixChanges(before, after)];
}

/** A new type can take the prefixed name of another one, which then gets a longer prefix. */
function findPrefixChanges(before: CompiledSchema, after: CompiledSchema): readonly string[] {
  const next = prefixesOf(after).byType;
  return [...prefixesOf(before).byType]
    .filter(([type, prefix]) => next.get(type) !== prefix)
    .map(
      ([type, prefix]) => `${prefix}${type} becomes ${next.get(type) ?? ''}${type} at /graphql.`,
    );
}

function compareApis(before: DocumentNode, after: DocumentNode): readonly string[] {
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

/** An unchanged rule of an earlier release can allow more once it sees the defaults that records lack. */
export function findShownDefaults(
  before: CompiledSchema,
  after: CompiledSchema,
): readonly string[] {
  const shows = ({ models }: CompiledSchema, model: string) =>
    models.some(({ name, shape }) => name === model && shape.showsDefaults);
  return [...modelsWithTestedDefaults(before.models)]
    .filter((name) => shows(after, name) && !shows(before, name))
    .map(
      (name) =>
        `In rules, has, in and size now see the defaults that a record of ${name} does not store. Check that the rules still allow only what you intend.`,
    );
}

function undeclaredTypes(document: DocumentNode): ReadonlySet<string> {
  const names = new Set<string>();
  visit(document, { NamedType: ({ name }) => void names.add(name.value) });
  for (const node of document.definitions)
    if (isTypeDefinitionNode(node)) names.delete(node.name.value);
  return names;
}
