import { gql } from '@apollo/client';
import type {
  ArgumentNode,
  DocumentNode,
  FieldNode,
  InlineFragmentNode,
  OperationDefinitionNode,
  SelectionNode,
  VariableDefinitionNode,
} from 'graphql';
import { besideRecord, generatedName, type Model } from '../models/schema/catalog.ts';

/** A `changes` subscription that selects cursors and accepts one to resume from. */
export interface FeedDocument {
  readonly query: DocumentNode;
  /** The name of the variable bound to the `after` argument. */
  readonly afterVariable: string;
  /** Whether the original document already binds `after` to a variable. */
  readonly hasAfterVariable: boolean;
  /** The literal value of `after` in the original document, if any. */
  readonly afterLiteral: string | undefined;
  /** The alias or name of the root field. */
  readonly responseKey: string;
}

/** The alias for cursors that the application did not select. */
const cursorAlias = 'quorateCursor';

const afterVariable = 'quorateAfter';

/** The AST nodes to add to a document that lacks them. */
interface Additions {
  readonly variable: VariableDefinitionNode;
  readonly argument: ArgumentNode;
  readonly fragments: readonly InlineFragmentNode[];
}

/** `events` has the name of each type of event, and of its cursor field. `gql` caches the parsed text. */
function additionsOf(
  cursorType: string,
  events: readonly (readonly [string, string])[],
): Additions {
  const fragments = events.map(([type, field]) => `... on ${type} { ${cursorAlias}: ${field} }`);
  const text = `subscription ($${afterVariable}: ${cursorType}) { changes(after: $${afterVariable}) { ${fragments.join(' ')} } }`;
  const { variableDefinitions, selectionSet } = gql(text).definitions[0] as unknown as {
    readonly variableDefinitions: readonly [VariableDefinitionNode];
    readonly selectionSet: { readonly selections: readonly [AddedField] };
  };
  const [field] = selectionSet.selections;
  return {
    variable: variableDefinitions[0],
    argument: field.arguments[0],
    fragments: field.selectionSet.selections,
  };
}

interface AddedField {
  readonly arguments: readonly [ArgumentNode];
  readonly selectionSet: { readonly selections: readonly InlineFragmentNode[] };
}

function additionsFor(field: FieldNode, model: Model | undefined): Additions {
  if (!model) {
    // Only a feed over an index sends EntryLeft, and older gateways reject the type.
    const hasIndex = field.arguments?.some(({ name }) => name.value === 'index') === true;
    const types = ['EntryChanged', ...(hasIndex ? ['EntryLeft'] : []), 'FeedBookmark', 'FeedGap'];
    return additionsOf(
      'Cursor',
      types.map((type) => [type, 'cursor']),
    );
  }
  const others = [`${model.name}Left`, 'FeedBookmark', 'FeedGap'];
  return additionsOf(generatedName(model, 'Cursor'), [
    [generatedName(model, `${model.name}Changed`), besideRecord(model, 'cursor')],
    ...others.map((type) => [generatedName(model, type), 'cursor'] as const),
  ]);
}

const cache = new WeakMap<DocumentNode, FeedDocument>();

/**
 * Makes a `changes` subscription resumable by binding `after` to a variable and selecting every event's cursor. A
 * document that already does both is not modified, so it can be a trusted document. Returns undefined for other
 * subscriptions, and if the root field is inside a fragment. With `model`, it does the same for a typed subscription.
 */
export function getFeedDocument(query: DocumentNode, model?: Model): FeedDocument | undefined {
  const feed = cache.get(query) ?? makeResumable(query, model);
  // Reuse the same document object, because persisted-query links cache hashes by identity.
  if (feed) cache.set(query, feed);
  return feed;
}

function makeResumable(query: DocumentNode, model: Model | undefined): FeedDocument | undefined {
  const operation = findOperation(query);
  const [field] = operation?.selectionSet.selections ?? [];
  if (!operation || !isFeedField(field, model)) return undefined;
  const { variableName, afterLiteral } = readAfterArgument(field);
  const added = additionsFor(field, model);
  const resumableField = withCursors(
    variableName === undefined ? withAfter(field, added) : field,
    added,
  );
  const variables = operation.variableDefinitions ?? [];
  return {
    query:
      resumableField === field
        ? query
        : replaceOperation(query, operation, {
            ...operation,
            variableDefinitions:
              variableName === undefined ? [...variables, added.variable] : variables,
            selectionSet: { ...operation.selectionSet, selections: [resumableField] },
          }),
    afterVariable: variableName ?? afterVariable,
    hasAfterVariable: variableName !== undefined,
    afterLiteral,
    responseKey: (field.alias ?? field.name).value,
  };
}

function readAfterArgument(field: FieldNode): {
  variableName?: string;
  afterLiteral: string | undefined;
} {
  const argument = field.arguments?.find(({ name }) => name.value === 'after')?.value;
  if (argument && 'name' in argument)
    return { variableName: argument.name.value, afterLiteral: undefined };
  const text = argument && 'value' in argument ? argument.value : undefined;
  return { afterLiteral: typeof text === 'string' ? text : undefined };
}

/** Omits `loc`, which holds the original source text. */
function replaceOperation(
  { kind, definitions }: DocumentNode,
  operation: OperationDefinitionNode,
  replacement: OperationDefinitionNode,
): DocumentNode {
  return {
    kind,
    definitions: definitions.map((node) => (node === operation ? replacement : node)),
  };
}

function withAfter(field: FieldNode, { argument }: Additions): FieldNode {
  const others = (field.arguments ?? []).filter(({ name }) => name.value !== 'after');
  return { ...field, arguments: [...others, argument] };
}

function withCursors(field: FieldNode, { fragments }: Additions): FieldNode {
  const { selectionSet } = field;
  if (!selectionSet) return field;
  const missing = fragments.filter((node) => !selectsCursor(selectionSet.selections, typeOf(node)));
  if (missing.length === 0) return field;
  const selections = [...selectionSet.selections, ...missing];
  return { ...field, selectionSet: { ...selectionSet, selections } };
}

/** Extracts an event's cursor, and removes the field that was added to select it. */
export function readEvent(event: Readonly<Record<string, unknown>>): {
  readonly cursor: string | undefined;
  readonly event: Readonly<Record<string, unknown>>;
} {
  const { [cursorAlias]: added, ...selected } = event;
  const cursor = added ?? event['cursor'];
  return {
    cursor: typeof cursor === 'string' ? cursor : undefined,
    event: added === undefined ? event : selected,
  };
}

function findOperation({ definitions }: DocumentNode): OperationDefinitionNode | undefined {
  const operations = definitions.filter(
    (node): node is OperationDefinitionNode => (node.kind as string) === 'OperationDefinition',
  );
  return operations.length === 1 ? operations[0] : undefined;
}

function isFeedField(node: SelectionNode | undefined, model: Model | undefined): node is FieldNode {
  return (
    node !== undefined && isField(node) && (model !== undefined || node.name.value === 'changes')
  );
}

function isField(node: SelectionNode): node is FieldNode {
  return (node.kind as string) === 'Field';
}

function typeOf({ typeCondition }: InlineFragmentNode): string | undefined {
  return typeCondition?.name.value;
}

function selectsCursor(selections: readonly SelectionNode[], type: string | undefined): boolean {
  return selections.some(
    (node) =>
      isFragment(node) &&
      typeOf(node) === type &&
      node.selectionSet.selections.some(
        (field) =>
          isField(field) && field.name.value === 'cursor' && !field.alias && !field.selectionSet,
      ),
  );
}

function isFragment(node: SelectionNode): node is InlineFragmentNode {
  return (node.kind as string) === 'InlineFragment';
}
