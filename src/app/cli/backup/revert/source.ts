import type { Flags } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import type { DataClient } from '../../data/data-client.ts';
import type { Spool } from '../../transfer/import/spool.ts';
import type { Policy } from './decide.ts';
import type { Plan } from './plan.ts';
import type { RevertReport } from './report.ts';
import type { Scope } from './saved-keys.ts';
import type { Targets } from './targets.ts';

export interface Caller {
  readonly tenant: string;
  readonly role: string;
  readonly keyspaces: readonly string[] | null;
}

export interface Revert {
  readonly flags: Flags;
  readonly ctx: CliContext;
  readonly caller: Caller;
  readonly spool: Spool;
  readonly targets: Targets;
  readonly scope: Scope;
  /** The keyspaces that `--with-children` adds. */
  readonly children: ReadonlySet<string>;
  readonly policy: Policy;
  readonly report: RevertReport;
}

/** Where a revert finds the earlier values: in a backup, or in the change logs. */
export interface RevertSource {
  /** Completes the sentence "Repeat … to finish it". */
  readonly repetition: string;
  /** Throws unless the caller may use these values. */
  check(caller: Caller, client: DataClient): Promise<void> | void;
  /** Adds the selected keys to the plan. */
  fill(plan: Plan, revert: Revert): Promise<void>;
  /** Says on stderr what the counts leave out. Returns the exit code of a revert that has no other fault. */
  explain(revert: Revert): number;
  close(): Promise<void>;
}
