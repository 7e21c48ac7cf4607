import { StoreError } from '../../../base/errors.ts';
import { type CompileOptions, type RuleSet, compileRules } from '../../../data/rules/compile.ts';
import { type RuleSource, locateRuleError } from './rule-source.ts';

/** Compiles rules from a file. An error points at the file's line and column. */
export function compileSource(source: RuleSource, options: CompileOptions): RuleSet {
  try {
    return compileRules(source.rules, options);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw locateRuleError(source, error.message, error.details) ?? error;
  }
}
