import { dirname, isAbsolute, join } from 'node:path';
import { z } from 'zod';
import type { Environment } from '../../../base/config/config.ts';
import { rulesSchema } from '../../../base/config/rules.ts';
import { isRecord } from '../../../base/config/yaml.ts';
import type { Model } from '../../../data/models/model.ts';
import { typeNameOf } from '../../../data/models/names.ts';
import { compileRules, type RuleSet } from '../../../data/rules/compile.ts';
import { operations } from '../../../data/rules/rule.ts';
import { parseDateTime } from '../../../base/runtime/date-time.ts';
import { YamlFile, readText } from '../yaml-file.ts';
import { formatProblems } from '../schema/format.ts';
import { readSchemaFile } from '../schema/push-client.ts';
import { compileSource } from './compile-source.ts';
import type { RuleSource } from './rule-source.ts';
import { parseConfiguredKeyspaces, parseRuleList } from './rules-file.ts';

const time = z.string().transform((text, context) => {
  const message = 'must be a time with an offset, such as 2027-01-31T18:00:00Z';
  const timeMs = parseDateTime(text);
  if (timeMs === undefined) context.addIssue({ code: 'custom', message });
  return timeMs ?? z.NEVER;
});

/** The settings that a case inherits from the file. */
const inherited = {
  keyspace: z.string().optional(),
  data: z.record(z.string(), z.record(z.string(), z.unknown())).optional(),
  now: time.optional(),
};

const caseSchema = z.strictObject({
  name: z.string().optional(),
  auth: z.looseObject({ sub: z.string().min(1) }).optional(),
  operation: z.enum(operations),
  key: z.string().min(1),
  newValue: z.unknown().optional(),
  field: z.string().optional(),
  expect: z.enum(['allow', 'deny']),
  ...inherited,
});

const fileSchema = z.strictObject({
  schema: z.string().optional(),
  config: z.string().optional(),
  tenant: z.string().optional(),
  rules: z.unknown().optional(),
  ...inherited,
  cases: z.array(caseSchema).min(1),
});

export type CaseFile = z.output<typeof fileSchema>;
export type Case = z.output<typeof caseSchema>;

interface KeyspaceUnderTest extends RuleSource {
  readonly isLww: boolean;
}

/** A keyspace or a model whose rules are tested. */
export interface Subject {
  readonly rules: RuleSet;
  readonly model?: Model;
}

/** Parses the file of `rules test`, and compiles the rules that it refers to, by the names that its cases use. */
export async function parseCaseFile(
  file: YamlFile,
  env: Environment,
): Promise<{ readonly suite: CaseFile; readonly subjects: ReadonlyMap<string, Subject> }> {
  const suite = file.parse(fileSchema);
  const { schema, config, tenant, rules } = suite;
  if ([schema, config, rules].filter((source) => source !== undefined).length !== 1)
    throw file.error({ path: [], message: 'set exactly one of "schema", "config" and "rules"' });
  if (schema !== undefined) return { suite, subjects: await readModels(resolveFrom(file, schema)) };
  const keyspaces =
    config === undefined
      ? readListedRules(file, rules)
      : readConfiguredRules(readRelative(file, config), tenant, env);
  const compiled = keyspaces.map(
    ([name, one]) => [name, { rules: compileSource(one, one) }] as const,
  );
  return { suite, subjects: new Map(compiled) };
}

async function readModels(file: string): Promise<ReadonlyMap<string, Subject>> {
  const { checkSchemaFile } = await import('../../../api/graphql/schema-file/check-file.ts');
  const sdl = readSchemaFile(file);
  const checked = checkSchemaFile(sdl);
  if ('problems' in checked) throw new Error(formatProblems({ file, sdl }, checked.problems));
  return new Map(
    checked.compiled.models.map((model) => [
      typeNameOf(model),
      { model, rules: compileRules(model.rules, { isLww: false }) },
    ]),
  );
}

function readListedRules(file: YamlFile, rules: unknown): [string, KeyspaceUnderTest][] {
  if (!isRecord(rules))
    throw file.error({
      path: ['rules'],
      message:
        'must map each keyspace to a rules file or a list of rules, such as { app: rules.yaml }',
    });
  const inlineSchema = z.object({ rules: z.record(z.string(), rulesSchema) });
  return Object.entries(rules).map(([name, value]) => {
    if (typeof value === 'string')
      return [name, { ...parseRuleList(readRelative(file, value)), isLww: false }];
    const inline = file.parse(inlineSchema, { rules: { [name]: value } }).rules[name] ?? [];
    return [name, { rules: inline, file, path: ['rules', name], isLww: false }];
  });
}

function readConfiguredRules(
  config: YamlFile,
  tenant: string | undefined,
  env: Environment,
): [string, KeyspaceUnderTest][] {
  const keyspaces = parseConfiguredKeyspaces(config, env).filter(
    (keyspace) => tenant === undefined || (keyspace.tenant ?? tenant) === tenant,
  );
  const names = keyspaces.map(({ name }) => name);
  const duplicate = names.find((name, index) => names.indexOf(name) < index);
  if (duplicate !== undefined)
    throw config.error({
      path: ['keyspaces'],
      message: `has several keyspaces named "${duplicate}"; set "tenant" in the test file`,
    });
  return keyspaces.flatMap(({ name, rules, ...source }) =>
    rules ? [[name, { ...source, rules }] satisfies [string, KeyspaceUnderTest]] : [],
  );
}

function readRelative(from: YamlFile, path: string): YamlFile {
  const resolved = resolveFrom(from, path);
  return new YamlFile(resolved, readText(resolved));
}

function resolveFrom(from: YamlFile, path: string): string {
  return isAbsolute(path) ? path : join(dirname(from.name), path);
}
