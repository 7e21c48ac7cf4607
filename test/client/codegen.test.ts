import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { buildSchema, isScalarType, isSpecifiedScalarType } from 'graphql';
import { scalars } from '../../packages/client/src/codegen.ts';
import { exactScalarNames } from '../../src/data/models/model.ts';

test('scalars lists exactly the custom scalars of the built-in and typed schemas', () => {
  const text = readFileSync(new URL('../../schema.graphql', import.meta.url), 'utf8');
  const types = Object.values(buildSchema(text).getTypeMap());
  const own = types.filter((type) => isScalarType(type) && !isSpecifiedScalarType(type));
  expect(Object.keys(scalars).toSorted()).toEqual(
    [...own.map(({ name }) => name), ...exactScalarNames, '_Any'].toSorted(),
  );
});
