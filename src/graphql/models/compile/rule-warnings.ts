import type { SchemaProblem } from '../../../models/model.ts';
import { recordTypeOf } from '../../../models/record-type.ts';
import { checkTypes } from '../../../rules/cel/check.ts';
import { parseCondition, variableTypes } from '../../../rules/condition.ts';
import type { DeclaredModel } from './declarations.ts';
import { stringArgument } from './directives.ts';
import { schemaLimits } from './limits.ts';
import { Problems, suggest } from './problems.ts';
import { sourceOffset } from './string-offsets.ts';

/**
 * Returns the parts of valid conditions that cannot work with the models' types. They do not stop a push, because
 * earlier releases accepted them.
 */
export function findRuleWarnings(
  declared: readonly DeclaredModel[],
  source: string,
): readonly SchemaProblem[] {
  const models = new Map(declared.map(({ model }) => [model.name, recordTypeOf(model.shape)]));
  const warnings = new Problems(source);
  for (const { name, directives } of declared.map(({ declaration }) => declaration)) {
    const variables = variableTypes(['id'], models.get(name));
    for (const directive of directives) {
      const when = directive.name === 'allow' && stringArgument(directive, 'when');
      if (!when) continue;
      const found = checkTypes(parseCondition(when.value), { variables, models, suggest });
      for (const { offset, message, hint } of found) {
        warnings.add(sourceOffset(when.node, offset), message, hint);
        if (warnings.count === schemaLimits.problems) return warnings.list();
      }
    }
  }
  return warnings.list();
}
