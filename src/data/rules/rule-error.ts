/** A mistake in one part of a rule. `compileRules` adds the rule's index and reports it to the client. */
export class RuleError extends Error {
  readonly problem: string;
  /** Says what to do, unless `problem` already does. */
  readonly hint: string | undefined;
  /** Where the mistake starts, in UTF-16 code units. */
  readonly offset: number;

  constructor(problem: string, offset = 0, hint?: string) {
    super(hint === undefined ? problem : `${problem} ${hint}`);
    this.problem = problem;
    this.hint = hint;
    this.offset = offset;
  }
}
