import type { Sample } from '../harness/measure.ts';
import type { Workload } from '../harness/operations.ts';
import { median, summarize, whole } from '../harness/table.ts';

type Row = readonly string[];

/** Formats the rates as a Markdown table, with CPU microseconds per request in parentheses. */
export function ratesTable(samples: readonly Sample[]): string {
  const summaries = summarize(samples);
  const contenders = [...new Set(['quorate', ...summaries.map(({ contender }) => contender)])];
  const rows = Array.from(
    Map.groupBy(summaries, ({ workload }) => workload),
    ([name, group]) => {
      const of = (wanted: string) => group.find(({ contender }) => contender === wanted);
      const rates = contenders
        .map(of)
        .map((item) => (item ? `${whole(item.perSecond)} (${whole(item.ownUs)})` : ''));
      const hitShare = of('quorate')?.hitShare;
      return [name, ...rates, hitShare === undefined ? '' : `${Math.round(100 * hitShare)}%`];
    },
  );
  return format(['Workload', ...contenders, 'Cache hits'], rows);
}

/**
 * Formats Quorate's rate relative to each other contender's and to its own baseline, beside the aim. Rates are
 * compared within each round, which cancels slow changes in the machine's speed.
 */
export function ratiosTable(samples: readonly Sample[], workloads: readonly Workload[]): string {
  const rows = workloads.flatMap(({ name, rivals, baseline }) => {
    const groups = Map.groupBy(
      samples.filter(({ workload }) => workload === name),
      ({ contender }) => contender,
    );
    const own = groups.get('quorate') ?? [];
    groups.delete('quorate');
    const isBaseline = ({ contender, workload }: Sample): boolean =>
      contender === 'quorate' && workload === baseline?.workload;
    if (baseline) groups.set(baseline.workload, samples.filter(isBaseline));
    return [...groups].flatMap(([rival, theirs]): Row[] => {
      const ratios = ratiosByRound(own, theirs);
      if (ratios.length === 0) return [];
      const [ratio, aim] = [
        median(ratios),
        rival === baseline?.workload ? baseline.aim : rivals?.[rival],
      ];
      const spread = `${Math.min(...ratios).toFixed(2)}–${Math.max(...ratios).toFixed(2)}`;
      const verdict = aim ? `${aim.toFixed(2)}, ${ratio >= aim ? 'met' : 'missed'}` : '';
      return [[name, rival, ratio.toFixed(2), spread, verdict]];
    });
  });
  return format(['Workload', 'Compared with', 'Ratio', 'Rounds', 'Aim'], rows);
}

/** Divides the rates of the rounds that both contenders completed. */
export function ratiosByRound(
  own: readonly Sample[],
  theirs: readonly Sample[],
): readonly number[] {
  return theirs.flatMap((their) =>
    own.filter(({ round }) => round === their.round).map((our) => our.perSecond / their.perSecond),
  );
}

export function format(heads: Row, rows: readonly Row[]): string {
  const widths = heads.map((head, column) =>
    Math.max(head.length, ...rows.map((row) => row[column]?.length ?? 0)),
  );
  return [heads, widths.map((width) => '-'.repeat(width)), ...rows]
    .map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`)
    .join('\n');
}
