import {
  changedWrites,
  summarizeWrites,
  type SummaryRow,
  type WriteLines,
} from '../../../data/models/write-summary.ts';
import { plural } from '../../../base/runtime/plural.ts';
import type { PushChange } from '../../../data/schemas/pushes/push-api.ts';
import { printable } from '../output/printable.ts';
import type { FileProblem, PushRefusal, PushResponse, PushTarget } from './push-client.ts';

export interface SchemaSource {
  readonly file: string;
  readonly sdl: string;
}

/** A longer source line is shown from shortly before the problem. */
const maxLineLength = 120;

/** Shows the levels of writes that change. A dry run that changes nothing shows them all. */
export function formatResult(
  file: string,
  result: PushResponse,
  { isDryRun = false, ...target }: PushTarget & { readonly isDryRun?: boolean } = {},
): string {
  const { version, applied, changes, preparing = [] } = result;
  const preparation =
    preparing.length === 0
      ? ''
      : `The stored records of ${preparing.join(', ')} are prepared in the background, which takes at least 35 seconds. "quorate jobs --wait" waits for that.\n`;
  if (changes.length === 0)
    return `${isDryRun ? formatWrites(changedWrites(null, result)) : ''}The schema is up to date (version ${version}).\n${preparation}`;
  const writes = formatWrites(changedWrites(target.plans, result), { areChanges: !!target.plans });
  const plan = formatPlan(changes, target);
  if (applied) return `${plan}Pushed ${file} as version ${version}.\n${writes}${preparation}`;
  const advice = changes.some(({ breaking }) => breaking) ? ' The push needs --force.' : '';
  return `${plan}${writes}Nothing was changed, because this is a dry run.${advice}\n`;
}

/** Models with the same plan share their lines, and each fix is printed once, so that a large schema stays readable. */
export function formatWrites(plans: WriteLines, { areChanges = false } = {}): string {
  const models = [...summarizeWrites(plans)];
  if (models.length === 0) return '';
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
  const title = areChanges ? 'Writes that change' : 'Writes';
  return `${title}, alone or in a batch:\n${lines.map((line) => `${printable(line)}\n`).join('')}`;
}

export function formatWarnings(
  source: SchemaSource,
  { warnings = [] }: Pick<PushResponse, 'warnings'>,
): string {
  return warnings
    .map((warning) => formatProblem(source, { ...warning, message: `Warning: ${warning.message}` }))
    .join('');
}

export function formatRefusal(
  source: SchemaSource,
  refusal: PushRefusal,
  { howToForce = 'add --force', ...target }: PushTarget & { readonly howToForce?: string } = {},
): string {
  if ('changes' in refusal)
    return `${formatPlan(refusal.changes, target)}Nothing was changed, because the plan can break clients. To push it anyway, ${howToForce}.\n`;
  return `${formatProblems(source, refusal.problems)} Nothing was changed.\n`;
}

/** The last line has no line break. */
export function formatProblems(source: SchemaSource, problems: readonly FileProblem[]): string {
  const texts = problems.map((problem) => formatProblem(source, problem));
  return `${texts.join('')}Found ${plural(texts.length, 'problem')}.`;
}

function formatPlan(changes: readonly PushChange[], { tenant, url }: PushTarget): string {
  const forTenant = tenant === undefined ? '' : ` for tenant "${printable(tenant)}"`;
  const atGateway = url === undefined ? '' : ` at ${new URL(url).origin}`;
  const lines = changes.map(
    ({ description, breaking }) =>
      `  ${breaking ? '! Breaking:' : '-'} ${printable(description)}\n`,
  );
  return `Plan${forTenant}${atGateway}:\n${lines.join('')}`;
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
