import { allGroups, type Verdict } from './checks.ts';
import type { FaultKind } from './fault-kinds.ts';
import type { Defect, SoakOptions } from './options.ts';
import type { Activity } from './part.ts';
import type { Repairs } from './repairs.ts';
import { addCounts, type CountsByName } from './report.ts';

export interface RoundResult {
  readonly operations: number;
  /** Time that the clients ran. */
  readonly seconds: number;
  readonly counts: CountsByName;
  readonly codes: ReadonlyMap<string, number>;
  readonly faults: ReadonlyMap<FaultKind, number>;
  readonly activity: Activity;
  readonly verdicts: readonly Verdict[];
}

export interface SoakResult extends RoundResult {
  readonly repairs: Repairs;
  /** Number of mover kills at each step. Empty if no data moves. */
  readonly deaths: ReadonlyMap<string, number>;
  /** Requested faults that this machine cannot inject. */
  readonly leftOut: readonly FaultKind[];
}

export const emptyResult: RoundResult = {
  operations: 0,
  seconds: 0,
  counts: new Map(),
  codes: new Map(),
  faults: new Map(),
  activity: new Map(),
  verdicts: [],
};

/** Selects the groups whose checkers must detect each defect. Late or rejected requests do not count. */
const detectors: Readonly<Record<Defect, (group: string) => boolean>> = {
  mover: (group) => group !== allGroups,
  rules: (group) => group === 'rules',
  regions: (group) => group === 'regional',
};

/** Returns the reasons why the run failed, if any. */
export function failuresOf(result: RoundResult, options: SoakOptions): readonly string[] {
  const { operations, verdicts } = result;
  const { control, operations: minOperations = 1 } = options;
  const violations = verdicts
    .filter(({ group }) => !control || detectors[control](group))
    .reduce((sum, verdict) => sum + verdict.violations.length, 0);
  if (control) return violations > 0 ? [] : ['no checker detected the injected defect'];
  return [
    ...(violations > 0 ? [`${violations} violations`] : []),
    ...(operations < minOperations
      ? [`completed ${operations} of ${minOperations} operations`]
      : []),
    ...(options.everything ? findIdleParts(result, options) : []),
  ];
}

function findIdleParts({ activity, faults }: RoundResult, { kinds }: SoakOptions): string[] {
  return [
    ...[...activity].flatMap(([name, times]) => (times > 0 ? [] : [`"${name}" never happened`])),
    ...kinds.flatMap((kind) => (faults.has(kind) ? [] : [`the fault "${kind}" never ran`])),
  ];
}

export function addResults(a: RoundResult, b: RoundResult): RoundResult {
  return {
    operations: a.operations + b.operations,
    seconds: a.seconds + b.seconds,
    counts: addCounts(a.counts, b.counts),
    codes: addNumbers(a.codes, b.codes),
    faults: addNumbers(a.faults, b.faults),
    activity: addNumbers(a.activity, b.activity),
    verdicts: addVerdicts(a.verdicts, b.verdicts),
  };
}

function addNumbers<Name>(
  a: ReadonlyMap<Name, number>,
  b: ReadonlyMap<Name, number>,
): ReadonlyMap<Name, number> {
  const sum = new Map(a);
  for (const [name, more] of b) sum.set(name, (sum.get(name) ?? 0) + more);
  return sum;
}

function addVerdicts(a: readonly Verdict[], b: readonly Verdict[]): readonly Verdict[] {
  if (a.length === 0) return b;
  return a.map((item, at) => {
    const more = b[at]!;
    return {
      ...item,
      operations: item.operations + more.operations,
      violations: [...item.violations, ...more.violations],
      tookMs: item.tookMs + more.tookMs,
    };
  });
}
