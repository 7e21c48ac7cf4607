import { expect, test } from '@jest/globals';
import { buildSchema, getArgumentValues, parse } from 'graphql';
import {
  coerceArguments,
  planArguments,
} from '../../src/api/graphql/execution/compiled-arguments.ts';

const schema = buildSchema(`
  input One @oneOf { a: Int b: Int }
  input In { a: Int b: Int = 2 c: Int! = 3 not: In or: [In!] one: One }
  type Query { f(in: In): Int }`);
const field = schema.getQueryType().getFields().f;

function outcomeOf(coerce) {
  try {
    return JSON.stringify(coerce());
  } catch ({ message }) {
    return message;
  }
}

test.each([
  '{ b: $v, a: 1 }',
  '{ not: { c: $v, a: null } }',
  '{ or: { a: $v } }',
  '{ one: { a: $v } }',
])('%s is coerced as by graphql-js', (literal) => {
  const [node] = parse(`{ f(in: ${literal}) }`).definitions[0].selectionSet.selections;
  const plan = planArguments(field, node);
  for (const variables of [{ v: 0 }, { v: null }, {}])
    expect(outcomeOf(() => coerceArguments({ field, node, plan }, variables))).toBe(
      outcomeOf(() => getArgumentValues(field, node, variables)),
    );
});
