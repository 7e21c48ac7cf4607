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
    rows.get(model)?.push({ label: 'rules', summary, fix });
  return rows;
}
