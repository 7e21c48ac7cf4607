import { recordTypeOf } from '../../data/models/record-type.ts';
import { checkTypes } from '../../data/rules/cel/check.ts';
import { parseCondition, variableTypes } from '../../data/rules/condition.ts';
import type { Declarations, DeclaredModel } from './declarations.ts';
import { stringArgument } from './directives.ts';
import { schemaLimits } from './limits.ts';
import { suggest, type Problems } from './problems.ts';

/**
 * Warns of the parts of valid conditions that cannot work with the models' types. They do not stop a push, because
 * earlier releases accepted them. Those that no release has accepted go to `problems`.
 */
export function warnOfRules(
  declared: readonly DeclaredModel[],
  { conditions }: Declarations,
  warnings: Problems,
  problems: Problems,
): void {
  const models = new Map(declared.map(({ model }) => [model.name, recordTypeOf(model.shape)]));
  for (const { name, directives, fields } of declared.map(({ declaration }) => declaration)) {
    const variables = variableTypes(['id'], models.get(name));
    for (const directive of [...directives, ...fields.values().flatMap((one) => one.directives)]) {
      const when = directive.name === 'allow' && stringArgument(directive, 'when');
      const source = when && conditions.expand(when);
      if (!source) continue;
      const found = checkTypes(parseCondition(source.text), { variables, models, suggest });
      for (const { offset, message, hint, isFatal } of found) {
        const at = source.locate(offset);
        if (isFatal) problems.add(at, message, hint);
        else if (warnings.count < schemaLimits.problems) warnings.add(at, message, hint);
      }
    }
  }
}
