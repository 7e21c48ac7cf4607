import { plural } from '../../runtime/plural.ts';
import type { PushChange, PushResult } from '../../service/schemas/push-api.ts';
import { printable } from '../output/printable.ts';
import type { FileProblem, PushRefusal, PushResponse } from './push-client.ts';

export interface SchemaSource {
  readonly file: string;
  readonly sdl: string;
}

/** A longer source line is shown from shortly before the problem. */
const maxLineLength = 120;

export function formatResult(file: string, result: PushResult): string {
  const { version, applied, changes } = result;
  if (changes.length === 0) return `The schema is up to date (version ${version}).\n`;
  if (applied) return `${formatPlan(changes)}Pushed ${file} as version ${version}.\n`;
  const advice = changes.some(({ breaking }) => breaking) ? ' The push needs --force.' : '';
  return `${formatPlan(changes)}Nothing was changed, because this is a dry run.${advice}\n`;
}

export function formatWarnings(source: SchemaSource, { warnings = [] }: PushResponse): string {
  return warnings
    .map((warning) => formatProblem(source, { ...warning, message: `Warning: ${warning.message}` }))
    .join('');
}

export function formatRefusal(source: SchemaSource, refusal: PushRefusal): string {
  if ('changes' in refusal)
    return `${formatPlan(refusal.changes)}Nothing was changed, because the plan can break clients. To push it anyway, add --force.\n`;
  const problems = refusal.problems.map((problem) => formatProblem(source, problem));
  return `${problems.join('')}Found ${plural(problems.length, 'problem')}. Nothing was changed.\n`;
}

function formatPlan(changes: readonly PushChange[]): string {
  const lines = changes.map(
    ({ description, breaking }) =>
      `  ${breaking ? '! Breaking:' : '-'} ${printable(description)}\n`,
  );
  return `Plan:\n${lines.join('')}`;
}

function formatProblem({ file, sdl }: SchemaSource, problem: FileProblem): string {
  const { line, column, message, hint, ids, hasMore } = problem;
  const text = (sdl.split('\n')[line - 1] ?? '').replaceAll('\t', ' ');
  const start = column > maxLineLength ? column - maxLineLength / 2 : 0;
  const indent = printable(text.slice(start, column - 1)).length;
  const records = ids?.map((id) => printable(JSON.stringify(id))).join(', ');
  return [
    `${file}:${line}:${column}: ${printable(message)}`,
    `  ${line} | ${printable(text.slice(start, start + maxLineLength))}`,
    `  ${' '.repeat(String(line).length)} | ${' '.repeat(indent)}^`,
    ...(records ? [`  Records: ${records}${hasMore ? ', and more' : ''}`] : []),
    `  Hint: ${printable(hint)}\n\n`,
  ].join('\n');
}
