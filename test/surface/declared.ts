/** The parts of the public surface that the source declares, each as a list of one-line facts. */
import { globSync, readFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { parse, print } from 'graphql';
import ts from 'typescript';
import { z } from 'zod';
import { changeFields, planFields } from '../../src/app/cli/admin/topology-format.ts';
import { commands } from '../../src/app/cli/help.ts';
import { configSchema } from '../../src/base/config/schema.ts';
import { errorTable } from '../../src/base/errors.ts';
import { GatewayBudget, registerBudgetMetrics } from '../../src/security/quotas/gateway-budget.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';

const read = (path: string): string => readFileSync(path, 'utf8');

export const errorCodes = (): string[] =>
  Object.entries(errorTable).map(
    ([code, { retry, outcome, http }]) =>
      `${code}: retryable ${retry}, outcome ${outcome}, HTTP ${http}`,
  );

/** Commands, their subcommands (without argument names), and their flags. */
export const commandLine = (): string[] =>
  Object.entries(commands).flatMap(([name, { subcommands = {}, options }]) => [
    name,
    ...Object.keys(subcommands).map((usage) => `${name} ${usage.replace(/ [^a-z].*/, '')}`),
    ...Object.entries(options).map(
      ([flag, option]) => `${name} --${flag}${'value' in option ? ' VALUE' : ''}`,
    ),
  ]);

/** The exit codes that each command documents, besides those of all commands. */
export const exitCodes = (): string[] =>
  Object.entries(commands).flatMap(([name, spec]) =>
    Object.keys(spec.exitCodes ?? {}).map((code) => `${name}: ${code}`),
  );

/** The directives of a schema file, with their locations and arguments. */
export const directives = (): string[] =>
  parse(read('directives.graphql'))
    .definitions.filter(({ kind }) => kind === 'DirectiveDefinition')
    .flatMap(({ name, locations, repeatable, arguments: args }) =>
      [
        ...locations.map(({ value }) => `on ${value}`),
        ...(repeatable ? ['repeatable'] : []),
        ...args.map((arg) => `${arg.name.value}: ${print(arg.type)}`),
      ].map((fact) => `@${name.value} ${fact}`),
    );

/** The scalars, enum values and input fields that a schema file can use. */
export const schemaFileTypes = (): string[] =>
  parse(read('directives.graphql'))
    .definitions.filter(({ kind }) => kind !== 'DirectiveDefinition')
    .flatMap(({ name, values = [], fields = [] }) => [
      name.value,
      ...[...values, ...fields].map((member) => `${name.value}.${member.name.value}`),
    ]);

/** The names of the console's pages, which are part of their URLs. */
export const consolePages = (): string[] =>
  [...read('console/src/shell/pages.tsx').matchAll(/^ {2}(\w+): \{/gm)].map(([, name]) => name);

/** The JSON members that `quorate topology` prints for a plan and a change. The test gateway has no replica to add. */
export const topologyOutput = (): string[] =>
  fieldPaths(parse(`{ plan { ${planFields} } change { ${changeFields} } }`).definitions[0], '');

function fieldPaths({ selectionSet }, path: string): string[] {
  return (selectionSet?.selections ?? []).flatMap((field) => {
    const inner = `${path}.${(field.alias ?? field.name).value}`;
    return [inner, ...fieldPaths(field, inner)];
  });
}

/** Every setting, with its types, its allowed words and its default. */
export const settings = (): string[] =>
  describeSetting(z.toJSONSchema(configSchema, { io: 'input', unrepresentable: 'any' }), '');

function describeSetting(schema, path: string): string[] {
  const {
    type,
    properties = {},
    items,
    additionalProperties: values,
    anyOf = [],
    oneOf = [],
  } = schema;
  const hasDefault = schema.default !== undefined && typeof schema.default !== 'object';
  return [
    ...(path === '' ? [] : [type ?? []].flat().map((name) => `${path}: ${name}`)),
    ...(schema.enum ?? []).map((word) => `${path}: may be ${word}`),
    ...(hasDefault ? [`${path}: default ${schema.default}`] : []),
    ...Object.entries(properties).flatMap(([name, inner]) =>
      describeSetting(inner, path === '' ? name : `${path}.${name}`),
    ),
    ...(items ? describeSetting(items, `${path}[]`) : []),
    ...(values ? describeSetting(values, `${path}.*`) : []),
    ...[...anyOf, ...oneOf].flatMap((variant) => describeSetting(variant, path)),
  ];
}

/** Variables that the code reads. A mention in a help text or a comment does not count. */
export function environment(): string[] {
  const use = /\benv(?:ironment)?(?:\.|\[')([A-Z][A-Z_]+)|'((?:QUORATE|OTEL)_[A-Z_]+)'/g;
  return globSync('src/**/*.ts')
    .flatMap((path) => [...read(path).matchAll(use)].map(([, read, quoted]) => read ?? quoted!))
    .filter((name) => name !== 'PATH');
}

export async function metrics(): Promise<string[]> {
  const all = createMetrics();
  registerBudgetMetrics(new GatewayBudget({ operations: 1, bytes: 1 }), all);
  const { registry } = all;
  return (await registry.getMetricsAsJSON())
    .filter(({ name }) => name.startsWith('quorate_'))
    .flatMap(({ name, type }) => [
      `${name}: ${type}`,
      ...registry.getSingleMetric(name).labelNames.map((label) => `${name}: label ${label}`),
    ]);
}

/** The programs and entry points of both packages, the values and types that each entry point exports, and the members of those types. */
export const packageExports = (): string[] =>
  ['package.json', 'packages/client/package.json'].flatMap((path) => {
    const { name, exports, bin = {} } = JSON.parse(read(path));
    const entryPoints = Object.entries(exports).flatMap(([subpath, target]) => {
      const entry = `${name}${subpath.slice(1)}`;
      if (typeof target === 'string') return [entry];
      // The other entry points of both packages are built from the client's sources.
      const folder = entry === 'quorate/server' ? 'src/app/server' : 'packages/client/src';
      const source = resolve(`${folder}/${basename(target.default, '.js')}.ts`);
      return [entry, ...exportsOf(source).map((exported) => `${entry}: ${exported}`)];
    });
    return [...Object.keys(bin).map((program) => `${name}: bin ${program}`), ...entryPoints];
  });

function exportsOf(path: string): string[] {
  const options = { lib: ['lib.es5.d.ts'], types: [] };
  const host = ts.createCompilerHost(options);
  // Follows relative imports only: loading the types of React and Apollo would take seconds.
  host.resolveModuleNameLiterals = (literals, from) =>
    literals.map(({ text }) => ({
      resolvedModule: text.startsWith('.')
        ? { resolvedFileName: resolve(dirname(from), text), extension: '.ts' }
        : undefined,
    }));
  const program = ts.createProgram([path], options, host);
  const checker = program.getTypeChecker();
  const module = checker.getSymbolAtLocation(program.getSourceFile(path));
  const values = new Set(
    checker
      .getTypeOfSymbol(module)
      .getProperties()
      .map(({ name }) => name),
  );
  const membersOf = (symbol): string[] => {
    const target = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    return checker
      .getPropertiesOfType(checker.getDeclaredTypeOfSymbol(target))
      .filter(
        ({ name, declarations = [] }) =>
          !name.startsWith('#') &&
          !declarations.some((one) => one.getSourceFile().isDeclarationFile),
      )
      .map(({ name }) => `member ${symbol.name}.${name}`);
  };
  return checker
    .getExportsOfModule(module)
    .flatMap((symbol) => [
      values.has(symbol.name) ? symbol.name : `type ${symbol.name}`,
      ...membersOf(symbol),
    ]);
}
