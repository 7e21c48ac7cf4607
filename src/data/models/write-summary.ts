/** The lines of a plan, as the API returns them. */
export interface WriteLines {
  readonly writes: readonly (PlanLine & { readonly operation: string })[];
  readonly upserts: readonly PlanLine[];
  readonly cutOffLookups: readonly PlanLine[];
}

interface PlanLine {
  readonly model: string;
  readonly summary: string;
  readonly fix?: string | null | undefined;
}

export interface SummaryRow extends Omit<PlanLine, 'model'> {
  /** The operations that the row covers, such as "update, delete", or "rules" for a lookup. */
  readonly label: string;
}

/** Returns the lines of a plan that the earlier one lacks. */
export function changedWrites(
  before: Partial<WriteLines> | null | undefined,
  after: Partial<WriteLines>,
): WriteLines {
  const textOf = ({ model, operation, summary }: PlanLine & { readonly operation?: string }) =>
    JSON.stringify([model, operation, summary]);
  const changed = <Line extends PlanLine>(
    old: readonly Line[] = [],
    lines: readonly Line[] = [],
  ) => {
    const known = new Set(old.map(textOf));
    return lines.filter((line) => !known.has(textOf(line)));
  };
  return {
    writes: changed(before?.writes, after.writes),
    upserts: changed(before?.upserts, after.upserts),
    cutOffLookups: changed(before?.cutOffLookups, after.cutOffLookups),
  };
}

/** Returns the rows of each model, for the CLI and the console. Operations with the same plan share a row. */
export function summarizeWrites({
  writes,
  upserts,
  cutOffLookups,
}: WriteLines): ReadonlyMap<string, readonly SummaryRow[]> {
  const rows = new Map<string, SummaryRow[]>();
  const all = [...writes, ...upserts.map((line) => ({ ...line, operation: 'upsert' }))];
  for (const { model, operation, summary, fix } of all) {
    const own = rows.get(model) ?? [];
    const same = own.find((row) => row.summary === summary && row.fix === fix);
    const label = `${same ? `${same.label}, ` : ''}${operation.toLowerCase()}`;
    own[same ? own.indexOf(same) : own.length] = { label, summary, fix };
    rows.set(model, own);
  }
  for (const { model, summary, fix } of cutOffLookups)
    rows.set(model, [...(rows.get(model) ?? []), { label: 'rules', summary, fix }]);
  return rows;
}
