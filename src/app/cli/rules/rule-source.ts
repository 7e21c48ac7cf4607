import { z } from 'zod';
import type { Rule } from '../../../data/rules/rule.ts';
import type { YamlFile } from '../yaml-file.ts';

/** A list of rules, and the position in a file that it came from. */
export interface RuleSource {
  readonly rules: readonly Rule[];
  readonly file: YamlFile;
  readonly path: readonly PropertyKey[];
}

const detailsSchema = z.object({
  field: z.literal('rules'),
  rule: z.int().optional(),
  part: z.string().optional(),
  line: z.int().optional(),
  column: z.int().optional(),
  problem: z.string().optional(),
});

/** Converts an error of the rule compiler into one that points at the file. Returns undefined for other errors. */
export function locateRuleError(
  { file, path }: RuleSource,
  message: string,
  details: unknown,
): Error | undefined {
  const { data } = detailsSchema.safeParse(details);
  if (!data) return undefined;
  const { rule, part, line, column, problem } = data;
  return file.error({
    path: [...path, ...[rule, part].filter((step) => step !== undefined)],
    within: line === undefined || column === undefined ? undefined : { line, column },
    // The position in the message is relative to the condition, and would contradict the file's.
    message: problem ?? message,
  });
}
