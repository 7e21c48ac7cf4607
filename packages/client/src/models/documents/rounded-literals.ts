import { visit, type DocumentNode } from 'graphql';
import { isExactNumber, parseExact } from '../../exact-json.ts';
import type { ModelCatalog } from '../schema/catalog.ts';
import { isDecimalType } from '../schema/decimal.ts';

const literals = new WeakMap<DocumentNode, string | undefined>();

/**
 * Returns a number in a query that a double would round, if the models have a Decimal or a BigInt. Apollo's cache reads
 * literals as doubles, so the client would follow another filter than the one that a gateway ran.
 */
export function findRoundedLiteral(
  { models }: ModelCatalog,
  query: DocumentNode,
): string | undefined {
  if (!literals.has(query)) {
    literals.set(query, undefined);
    const note = ({ value }: { readonly value: string }): void => {
      if (isExactNumber(parseExact(value))) literals.set(query, value);
    };
    visit(query, { IntValue: note, FloatValue: note });
  }
  const literal = literals.get(query);
  if (literal === undefined) return undefined;
  const fields = models.flatMap(({ shape }) => [shape.fields, ...Object.values(shape.objects)]);
  return fields.flat().some(({ type }) => isDecimalType(type)) ? literal : undefined;
}
