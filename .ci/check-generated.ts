/** Fails when a generated file differs from what its generator would write. Writes nothing. */
import { readFileSync } from 'node:fs';
import { generate } from '@graphql-codegen/cli';
import config from '../scripts/codegen.ts';
import { type GeneratedFile, renderReferencePages } from '../scripts/docs/pages.ts';

const types = (await generate({ ...config, silent: true }, false)) as readonly GeneratedFile[];
check(types, 'npm run codegen');
check(renderReferencePages(), 'npm run docs');

function check(files: readonly GeneratedFile[], command: string): void {
  const problems = files
    .filter(({ filename, content }) => readText(filename) !== content)
    .map(({ filename }) => `${filename} is out of date. Run "${command}".`);
  if (files.length === 0) problems.push(`"${command}" generates no files.`);
  for (const problem of problems) console.error(problem);
  if (problems.length > 0) process.exitCode = 1;
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
