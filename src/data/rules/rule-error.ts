/** A mistake in one part of a rule. `compileRules` adds the rule's index and reports it to the client. */
export class RuleError extends Error {
  /** Where the mistake starts, in UTF-16 code units. */
  readonly offset: number;

  constructor(message: string, offset = 0) {
    super(message);
    this.offset = offset;
  }
}
