import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { findSyntaxProblem } from '../../../src/app/cli/transactions/json-syntax.ts';

function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

test('a text has a syntax problem exactly if JSON.parse rejects it', () => {
  const insertion = fc.constantFrom('', ...'{}[]:,"\\ \n\t0e-\u00a0');
  fc.assert(
    fc.property(fc.json(), fc.nat(), fc.nat(2), insertion, (json, position, removed, inserted) => {
      const at = position % (json.length + 1);
      const text = json.slice(0, at) + inserted + json.slice(at + removed);
      expect(findSyntaxProblem(text) === undefined).toBe(isJson(text));
    }),
    { numRuns: 500, seed: 1 },
  );
});
