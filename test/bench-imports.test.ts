import { globSync, readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import ts from 'typescript';
import { parse } from './tidy/source.ts';

/** Benchmarks are neither run nor type-checked in CI: a name that moves in `src` would break one unnoticed. */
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

test('all that the benchmarks import is there', () => {
  const files = globSync('bench/{.,floor,harness,peers}/*.ts');
  expect(files).toEqual(expect.arrayContaining(['bench/main.ts', 'bench/floor/server.ts']));
  expect(files.flatMap((path) => missingIn(path))).toEqual([]);
});

test('control: a name that is gone is found', () => {
  const text = "import { StoreError, gone } from '../src/errors.ts';";
  expect(missingIn('bench/a.ts', text)).toEqual(['bench/a.ts: gone']);
});
