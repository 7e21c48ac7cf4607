import {
  getNamedType,
  Kind,
  type DocumentNode,
  type FieldNode,
  type GraphQLResolveInfo,
  type SelectionSetNode,
  type ValueNode,
} from 'graphql';
import { fragmentsOf } from '../execution/compiled-document.ts';
import { asCount, asLength, genericSizing, type Sizing, type ValueOf } from './field-sizes.ts';

/** The size of a document, measured without validating or executing it. */
export interface DocumentMetrics {
  readonly tokens: number;
  /** Maximum nesting of fields and inline fragments, following fragment spreads. */
  readonly depth: number;
  /**
   * 1 per object that may be returned, plus 0.1 per leaf. A list's selection is multiplied by its maximum length. Each
   * item costs at least 1, because it is read even if little is selected. A typed record includes its own fields.
   */
  readonly cost: number;
  /** The variables on which a list length or a filter depends. Other values for them can give another cost. */
  readonly sizedBy: readonly string[];
}

type Variables = Readonly<Record<string, unknown>>;

const rootNames = { query: 'Query', mutation: 'Mutation', subscription: 'Subscription' } as const;

/**
 * Measures a parsed document. Without `variables`, a variable list length counts as the field's default.
 *
 * Fragment sizes are memoized: 1 KB of fragments that each spread the next twice can expand to 2^25 fields, and must be
 * rejected in 25 steps. Cycles and unknown fragments count as 0; validation reports them.
 */
export function measureDocument(
  document: DocumentNode,
  variables?: Variables,
  sizing: Sizing = genericSizing,
): DocumentMetrics {
  const counter = createCounter(document, variables, sizing);
  let depth = 0;
  let cost = 0;
  for (const definition of document.definitions) {
    if (definition.kind === Kind.OPERATION_DEFINITION) {
      const size = counter.measureSelection(
        definition.selectionSet,
        rootNames[definition.operation],
      );
      depth = Math.max(depth, size.depth);
      cost += size.cost;
    } else if (definition.kind === Kind.FRAGMENT_DEFINITION) {
      // Unused fragments count too, because validation visits them.
      const size = counter.measureFragment(definition.name.value);
      depth = Math.max(depth, size.depth);
      cost = Math.max(cost, size.cost);
    }
  }
  const tokens = document.tokenCount ?? 0;
  return { tokens, depth, cost, sizedBy: [...counter.sizedBy] };
}

/** Strings add no cost. Longer ones are measured so that an oversized filter fails before any field runs. */
const maxNegligibleLength = 48;

/** Returns a key that is equal for variables that give the same metrics, or undefined if they must be measured. */
export function sizeKeyOf(
  { sizedBy }: DocumentMetrics,
  variables: Variables | undefined,
): string | undefined {
  let key = '';
  for (const name of sizedBy) {
    const value = variables?.[name];
    if (typeof value === 'string' && value.length <= maxNegligibleLength) key += 'text,';
    else if (typeof value === 'number' || typeof value === 'boolean') key += `${value},`;
    else return undefined;
  }
  return key;
}

/** Returns the cost of one item of the list that is being resolved, or 0 for a connection that reads no page. */
export function measureItem(info: GraphQLResolveInfo, sizing: Sizing): number {
  const document = { kind: Kind.DOCUMENT, definitions: Object.values(info.fragments) } as const;
  const counter = createCounter(document, info.variableValues, sizing);
  const type = getNamedType(info.returnType).name;
  const selections = info.fieldNodes.flatMap(({ selectionSet }) => selectionSet?.selections ?? []);
  return costOfItem(counter.measureSelection({ kind: Kind.SELECTION_SET, selections }, type));
}

interface SelectionSize {
  readonly depth: number;
  readonly cost: number;
  /** The part of `cost` that a connection's page size does not multiply. */
  readonly summaryCost: number;
  /** Whether a connection with this selection may read a page although it has a summary. */
  readonly mayReadPage: boolean;
  /** 1 if a connection's records are selected, however often. It is not part of `cost`. */
  readonly recordCost: number;
}

const emptySize: SelectionSize = {
  depth: 0,
  cost: 0,
  summaryCost: 0,
  mayReadPage: false,
  recordCost: 0,
};

function createCounter(document: DocumentNode, variables: Variables | undefined, sizing: Sizing) {
  const fragments = fragmentsOf(document);
  const fragmentSizes = new Map<string, SelectionSize>();
  const defaults = collectDefaults(document);
  const sizedBy = new Set<string>();

  function measureFragment(name: string): SelectionSize {
    const cached = fragmentSizes.get(name);
    if (cached !== undefined) return cached;
    fragmentSizes.set(name, emptySize); // breaks cycles
    const definition = fragments[name];
    const size =
      definition === undefined
        ? emptySize
        : measureSelection(definition.selectionSet, definition.typeCondition.name.value);
    fragmentSizes.set(name, size);
    return size;
  }

  function measureSelection(
    selectionSet: SelectionSetNode,
    type: string | undefined,
  ): SelectionSize {
    let depth = 0;
    let cost = 0;
    let summaryCost = 0;
    let mayReadPage = false;
    let recordCost = 0;
    for (const selection of selectionSet.selections) {
      const size =
        selection.kind === Kind.FIELD
          ? measureField(selection, type)
          : selection.kind === Kind.FRAGMENT_SPREAD
            ? measureFragment(selection.name.value)
            : addLevel(
                measureSelection(
                  selection.selectionSet,
                  selection.typeCondition?.name.value ?? type,
                ),
              );
      depth = Math.max(depth, size.depth);
      cost += size.cost;
      summaryCost += size.summaryCost;
      recordCost ||= size.recordCost;
      // A connection whose summaries are all skipped reads a page.
      mayReadPage ||= size.mayReadPage || (selection.directives?.length ?? 0) > 0;
    }
    return { depth, cost, summaryCost, mayReadPage, recordCost };
  }

  function measureField(field: FieldNode, parent: string | undefined): SelectionSize {
    const {
      length,
      surcharge,
      type,
      filterDepth = 0,
      part,
      includedIn,
    } = sizing(field, parent, valueOf);
    const inner = field.selectionSet && measureSelection(field.selectionSet, type);
    const own = inner ? 1 : 0.1;
    const cost = (includedIn ? 0 : own) + surcharge + (inner ? costOfItems(inner, length) : 0);
    return {
      depth: 1 + Math.max(inner?.depth ?? 0, filterDepth),
      cost,
      summaryCost: part === 'summary' ? cost : 0,
      mayReadPage: part === 'page',
      recordCost: includedIn === 'record' ? 1 : 0,
    };
  }

  const deepValueOf = (node: ValueNode): unknown => valueOf(node, true);

  function valueOf(node: ValueNode, isDeep = false): unknown {
    if (node.kind !== Kind.VARIABLE)
      return literalValue(node, isDeep ? deepValueOf : constantValue);
    sizedBy.add(node.name.value);
    return variables && variableOrDefault(node.name.value, { variables, defaults });
  }

  return { measureSelection, measureFragment, sizedBy };
}

function variableOrDefault(
  name: string,
  { variables, defaults }: { variables: Variables; defaults: Variables },
): unknown {
  const value = Object.hasOwn(variables, name) ? variables[name] : undefined;
  return value === undefined ? defaults[name] : value;
}

function costOfItems(size: SelectionSize, length: number): number {
  const each = costOfItem(size);
  return length === 1 || each === 0
    ? size.cost + size.recordCost
    : size.summaryCost + length * each;
}

function costOfItem({ cost, summaryCost, mayReadPage, recordCost }: SelectionSize): number {
  return summaryCost > 0 && !mayReadPage ? 0 : Math.max(1, recordCost + cost - summaryCost);
}

/** Keeps only what has a size: integers, lists and objects. */
function literalValue(node: ValueNode, valueOf: ValueOf): unknown {
  if (node.kind === Kind.INT) return Number(node.value);
  if (node.kind === Kind.LIST) return node.values.map((item) => valueOf(item));
  if (node.kind !== Kind.OBJECT) return undefined;
  return Object.fromEntries(node.fields.map(({ name, value }) => [name.value, valueOf(value)]));
}

const constantValue: ValueOf = (node) => literalValue(node, constantValue);

/** Collects the default values of variables. If operations disagree, the largest default wins. */
function collectDefaults({ definitions }: DocumentNode): Variables {
  const defaults = Object.create(null) as Record<string, unknown>;
  const lengthOf = (value: unknown): number =>
    asCount(value) ?? asLength(value) ?? (value ? JSON.stringify(value).length : 0);
  for (const definition of definitions) {
    if (definition.kind !== Kind.OPERATION_DEFINITION) continue;
    for (const { variable, defaultValue } of definition.variableDefinitions ?? []) {
      const name = variable.name.value;
      const value = defaultValue && constantValue(defaultValue);
      if (lengthOf(value) > lengthOf(defaults[name])) defaults[name] = value;
    }
  }
  return defaults;
}

function addLevel(size: SelectionSize): SelectionSize {
  return { ...size, depth: size.depth + 1 };
}
