import { compileRules, lookupKeyspaces } from '../../../data/rules/compile.ts';
import { captureNames } from '../../../data/rules/pattern.ts';
import type { Rule } from '../../../data/rules/rule.ts';

/** Returns a warning for each part of the rules that is valid, but probably not what its author meant. */
export function findLikelyMistakes(
  rules: readonly Rule[],
  existingKeyspaces: readonly string[],
): readonly string[] {
  return compileRules(rules, { isLww: false }).flatMap((rule) => {
    const { index, keys, when = '', pattern } = rule;
    const missing = [...lookupKeyspaces([rule])].filter(
      (name) => !existingKeyspaces.includes(name),
    );
    const parameters = keys.split('/').filter((segment) => /^[:$]\w+$/.test(segment));
    const templates = captureNames(pattern).filter((name) => when.includes(`{${name}}`));
    return [
      ...missing.map((name) => `looks up keyspace "${name}", which does not exist`),
      ...parameters.map(
        (part) => `matches "${part}" literally; write {${part.slice(1)}} to capture it`,
      ),
      ...templates.map(
        (name) => `uses "{${name}}" as text; write ${name} + '…' to insert the capture`,
      ),
    ].map((warning) => `rules[${index}] ${warning}.`);
  });
}
