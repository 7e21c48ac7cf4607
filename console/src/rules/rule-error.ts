import { problemOf, type RequestError } from '../api/client.ts';
import type { DraftRule } from './rule.ts';

const parts = ['keys', 'allow', 'when'] as const;

export type RulePart = (typeof parts)[number];

/** The gateway's reason for refusing one rule. */
export interface RuleError {
  /** The rule as it was sent. */
  readonly rule: DraftRule;
  readonly part: RulePart;
  readonly message: string;
  readonly position: Position | undefined;
}

interface Position {
  /** Lines and columns start at 1. */
  readonly line: number;
  readonly column: number;
  /** The index in the part's text. It equals the text's length if the text ended too early. */
  readonly offset: number;
}

/** Finds the rule that an error is about among the rules that were sent. Returns undefined for other errors. */
export function locateError(
  error: RequestError,
  sent: readonly DraftRule[],
): RuleError | undefined {
  const { details } = error;
  // The location in the message counts rules from 0, and the editor counts them from 1.
  const message = problemOf(error);
  const { rule: index, line, column } = details;
  const rule = typeof index === 'number' ? sent[index] : undefined;
  const part = parts.find((name) => name === details['part']);
  if (!rule || !part) return undefined;
  if (part === 'allow' || typeof line !== 'number' || typeof column !== 'number')
    return { rule, part, message, position: undefined };
  const offset = offsetOf(rule[part] ?? '', line, column);
  return { rule, part, message, position: { line, column, offset } };
}

function offsetOf(text: string, line: number, column: number): number {
  const earlierLines = text.split('\n').slice(0, line - 1);
  const lineStart = earlierLines.reduce((sum, { length }) => sum + length + 1, 0);
  return Math.min(text.length, lineStart + column - 1);
}

/** Returns whether `rule` is the refused rule, and the refused part has not been edited since. */
export function appliesTo({ rule: refused, part }: RuleError, rule: DraftRule): boolean {
  return rule.id === refused.id && String(rule[part]) === String(refused[part]);
}
