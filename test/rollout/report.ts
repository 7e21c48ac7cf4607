const violationsShown = 5;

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
    const violations = (await run().catch((error: unknown) => [String(error)])) ?? [];
    if (violations.length === 0) this.passed += 1;
    else this.failed += 1;
    this.print(`  ${violations.length === 0 ? 'ok    ' : 'FAILED'} ${title}`);
    for (const violation of violations.slice(0, violationsShown))
      this.print(`         ${violation}`);
  }
}
