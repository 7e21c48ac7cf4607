const violationsShown = 5;
/** A check's line shows its duration from this many seconds. */
const slowSeconds = 5;

/** Runs checks, and prints a line for each as it ends. */
export class Report {
  passed = 0;
  failed = 0;
  readonly print: (line: string) => void;

  constructor(print: (line: string) => void) {
    this.print = print;
  }

  section(title: string): void {
    this.print(`\n${title}`);
  }

  /** A check fails if it returns violations or throws. */
  async check(title: string, run: () => Promise<readonly string[] | undefined>): Promise<void> {
    const startMs = performance.now();
    const violations = (await run().catch((error: unknown) => [String(error)])) ?? [];
    if (violations.length === 0) this.passed += 1;
    else this.failed += 1;
    const seconds = Math.round((performance.now() - startMs) / 1_000);
    const duration = seconds < slowSeconds ? '' : ` (${seconds} s)`;
    this.print(`  ${violations.length === 0 ? 'ok    ' : 'FAILED'} ${title}${duration}`);
    for (const violation of violations.slice(0, violationsShown))
      this.print(`         ${violation}`);
  }
}
