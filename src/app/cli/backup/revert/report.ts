import { RawJson } from '../../../../base/json/raw.ts';
import type { Flags } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import { isHumanOutput, printJson } from '../../data/entry-format.ts';
import { printable } from '../../output/printable.ts';
import { createProgressLine, formatCount } from '../../output/progress.ts';
import type { Version } from '../../transfer/import/versions.ts';
import { oneLine } from '../../transfer/json/one-line.ts';
import { isNoop } from './decide.ts';
import { idOf, type KeyRef } from '../../transfer/write/change.ts';

/** The results of a key, with the words that follow their counts. */
const labels = {
  restored: 'restored',
  replaced: 'replaced',
  deleted: 'deleted',
  relinked: 'relinked',
  unchanged: 'unchanged',
  kept: 'kept as they are',
  expired: 'already expired',
  skipped: 'skipped',
  conflicts: 'changed meanwhile and not written',
  unknown: 'with an unknown outcome',
  unwritten: 'not written',
} as const;

export type Result = keyof typeof labels;

/** Counts each key once. A dry run prints every key that would change, and a revert every key that it could not. */
export class RevertReport {
  readonly counts = Object.fromEntries(Object.keys(labels).map((name) => [name, 0])) as Record<
    Result,
    number
  >;
  readonly #ctx: CliContext;
  readonly #progress: ReturnType<typeof createProgressLine>;
  readonly #isText: boolean;
  readonly #isDryRun: boolean;
  readonly #showsValues: boolean;
  #keys = 0;

  constructor(flags: Flags, ctx: CliContext) {
    this.#ctx = ctx;
    this.#progress = createProgressLine(ctx);
    this.#isText = isHumanOutput(flags, ctx);
    this.#isDryRun = flags['dry-run'] === true;
    this.#showsValues = flags['values'] === true;
  }

  add(
    change: KeyRef & { readonly stored: readonly Version[]; readonly versions: readonly Version[] },
    result: Result,
    reason?: string,
  ): void {
    this.counts[result] += 1;
    this.#progress.show({ rows: (this.#keys += 1) });
    const isWrite = result !== 'unwritten' && !isNoop(result);
    const isProblem = reason !== undefined || result === 'unknown';
    if (!isProblem && !(isWrite && (this.#isDryRun || this.#showsValues))) return;
    this.#progress.clear();
    const { keyspace, key } = change;
    const [before = [], after = []] = (
      this.#showsValues ? [change.stored, change.versions] : []
    ).map((versions) => versions.map(({ json }) => oneLine(json)));
    if (this.#isText) {
      const lines = [
        `${result.padEnd(9)} ${idOf(change)}${reason === undefined ? '' : `: ${reason}`}`,
        ...before.map((json) => `  - ${json}`),
        ...after.map((json) => `  + ${json}`),
      ];
      this.#ctx.print(lines.map((line) => `${printable(line)}\n`).join(''));
      return;
    }
    const raw = (texts: readonly string[]) => texts.map((json) => new RawJson(json));
    const values = this.#showsValues && { before: raw(before), after: raw(after) };
    printJson({ keyspace, key, result, reason, ...values }, this.#ctx);
  }

  printSummary(): void {
    this.#progress.clear();
    if (!this.#isText) return printJson({ dryRun: this.#isDryRun, ...this.counts }, this.#ctx);
    const parts = (Object.keys(labels) as Result[])
      .filter((result) => this.counts[result] > 0)
      .map((result) => `${formatCount(this.counts[result])} ${labels[result]}`);
    const summary = parts.join(', ') || 'none matched';
    this.#ctx.print(
      this.#isDryRun
        ? `Keys: ${summary}. This was a dry run; nothing was written.\n`
        : `Keys: ${summary}.\n`,
    );
  }
}
