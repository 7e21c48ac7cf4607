import { globSync, readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import ts from 'typescript';
import { parse } from './source.ts';

/**
 * Finds broken imports. CI neither runs nor type-checks the benchmarks, so renames in `src` could break them unnoticed.
 */
function missingIn(path: string, text = readFileSync(path, 'utf8')): string[] {
  return parse(path, text).imports.flatMap(({ target, names }) => {
    if (!target) return [];
    const offered = exportsOf(target);
    return names.filter((name) => !offered.includes(name)).map((name) => `${path}: ${name}`);
  });
}

function exportsOf(path: string): string[] {
  const program = ts.createProgram([path], { noLib: true, noResolve: true, types: [] });
  const checker = program.getTypeChecker();
  const module = checker.getSymbolAtLocation(program.getSourceFile(path));
  return checker.getExportsOfModule(module).map(({ name }) => name);
}

test('every name that the benchmarks import exists', () => {
  const files = globSync('bench/**/*.ts', { exclude: ['**/node_modules'] });
  expect(files).toEqual(expect.arrayContaining(['bench/main.ts', 'bench/compare/floor/server.ts']));
  expect(files.flatMap((path) => missingIn(path))).toEqual([]);
});

test('control: a missing export is detected', () => {
  const text = "import { StoreError, gone } from '../src/base/errors.ts';";
  expect(missingIn('bench/a.ts', text)).toEqual(['bench/a.ts: gone']);
});
