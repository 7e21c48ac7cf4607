import { summarizeWrites, type SummaryRow } from '../../../data/models/write-summary.ts';
import { plural } from '../../../base/runtime/plural.ts';
import type { PushChange } from '../../../data/schemas/pushes/push-api.ts';
import { printable } from '../output/printable.ts';
import type { FileProblem, PushRefusal, PushResponse } from './push-client.ts';

export interface SchemaSource {
  readonly file: string;
  readonly sdl: string;
}

/** A longer source line is shown from shortly before the problem. */
const maxLineLength = 120;

/** A push that changes nothing shows the levels of writes only if it is a dry run. */
export function formatResult(
  file: string,
  result: PushResponse,
  { isDryRun = false } = {},
): string {
  const { version, applied, changes, preparing = [] } = result;
  const preparation =
    preparing.length === 0
      ? ''
      : `The stored records of ${preparing.join(', ')} are prepared in the background, which takes at least 35 seconds. "quorate jobs --wait" waits for that.\n`;
  const writes = isDryRun || changes.length > 0 ? formatWrites(result) : '';
  if (changes.length === 0)
    return `${writes}The schema is up to date (version ${version}).\n${preparation}`;
  const plan = formatPlan(changes);
  if (applied) return `${plan}Pushed ${file} as version ${version}.\n${writes}${preparation}`;
  const advice = changes.some(({ breaking }) => breaking) ? ' The push needs --force.' : '';
  return `${plan}${writes}Nothing was changed, because this is a dry run.${advice}\n`;
}

/** Models with the same plan share their lines, and each fix is printed once, so that a large schema stays readable. */
function formatWrites({ writes = [], upserts = [], cutOffLookups = [] }: PushResponse): string {
  if (writes.length === 0) return '';
  const models = [...summarizeWrites({ writes, upserts, cutOffLookups })];
  const fixes = [...new Set(models.flatMap(([, rows]) => rows.flatMap(({ fix }) => fix ?? [])))];
  const formatRow = ({ label, summary, fix }: SummaryRow): string =>
    `    ${label}: ${summary}${fix ? ` [${fixes.indexOf(fix) + 1}]` : ''}`;
  const groups = Map.groupBy(models, ([, rows]) => JSON.stringify(rows));
  const lines = [
    ...[...groups.values()].flatMap((group) => [
      `  ${group.map(([name]) => name).join(', ')}`,
      ...(group[0]?.[1] ?? []).map(formatRow),
    ]),
    ...fixes.map((fix, index) => `  [${index + 1}] ${fix}`),
  ];
  return `Writes, alone or in a batch:\n${lines.map((line) => `${printable(line)}\n`).join('')}`;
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
