import ts from 'typescript';
import { entryPoints, packages, layerOf, folderOf } from './layers.ts';
import { lineOf, parse, visit, type SourceTree, type Import, type Source } from './source.ts';

export interface Violation {
  readonly rule: RuleName;
  readonly path: string;
  readonly line: number;
  readonly message: string;
}

type Found = Omit<Violation, 'rule' | 'path'>;
type Rule = (source: Source, files: ReadonlyMap<string, Source>) => readonly Found[];

/** Each rule has a planted violation in test/fixtures/tidy-violations.ts. */
export const rules = {
  'every file is in a layer': ({ path }) =>
    layerOf(folderOf(path)) >= 0 ? [] : [at(1, `no layer has "${folderOf(path) ?? path}"`)],

  'imports stay in the folder or go to a lower layer': (source) =>
    source.imports
      .filter((item) => item.target && !mayImport(source.path, item.target))
      .map(upwards),

  'imported files exist': (source, files) =>
    source.imports
      .filter(({ target }) => target && !files.has(target))
      .map(({ line, target }) => at(line, `there is no ${target ?? ''}`)),

  'no import cycles': (source, files) => {
    const cycle = findCycle(source.path, files);
    return cycle ? [at(1, cycle.join(' → '))] : [];
  },

  'no catch-all folders or files': ({ path }) =>
    path
      .replace(/\.ts$/, '')
      .split('/')
      .filter((name) => ['utils', 'util', 'types', 'common', 'helpers', 'misc'].includes(name))
      .map((name) => at(1, `"${name}" is too vague: name it after its contents`)),

  'no barrels': ({ path, tree }) => {
    if (entryPoints.includes(path)) return [];
    const isReExport = (node: ts.Statement): boolean =>
      ts.isExportDeclaration(node) && node.moduleSpecifier !== undefined;
    const onlyReExports = tree.statements.length > 0 && tree.statements.every(isReExport);
    const isBarrel = path.endsWith('/index.ts') || onlyReExports;
    const stars = tree.statements.filter(
      (node) => ts.isExportDeclaration(node) && !node.exportClause && isReExport(node),
    );
    const found = stars.map((node) => at(lineOf(node), '"export *" hides where a name comes from'));
    return isBarrel ? [...found, at(1, 'import names from the file that declares them')] : found;
  },

  'time, timers and randomness come from runtime': (source) =>
    ['base/runtime', ...packages].includes(folderOf(source.path) ?? '')
      ? []
      : [...clockImports(source), ...clockUses(source)],

  'pg is only in replica/postgres': (source) =>
    packagesOutside(source, /^pg(-.*)?$/, ['src/replication/replica/postgres/']),

  'graphql and ws are only at the edge': (source) =>
    packagesOutside(source, /^(@?graphql.*|ws)$/, [
      'src/api/compiler/',
      'src/api/graphql/',
      'src/api/gateway/',
      'src/app/server/server.ts',
      'packages/client/',
    ]),

  '@apollo/client is only in its package': (source) =>
    packagesOutside(source, /^(@apollo\/.*|react)$/, ['packages/client/']),

  'no default exports': ({ tree }) =>
    nodes(tree, isDefaultExport).map((node) => at(lineOf(node), 'a default export has no name')),

  'no any': (source) =>
    styled(source, (node) => node.kind === ts.SyntaxKind.AnyKeyword).map((node) =>
      at(lineOf(node), '"any" disables type checking: use unknown and parse the value'),
    ),

  'no enums': (source) =>
    styled(source, ts.isEnumDeclaration).map((node) =>
      at(lineOf(node), 'use a string union or a table instead of an enum'),
    ),
} as const satisfies Record<string, Rule>;

export type RuleName = keyof typeof rules;

/** Runs all rules on all files. */
export function violations(files: SourceTree): readonly Violation[] {
  const sources = Object.entries(files).map(([path, text]) => parse(path, text));
  const byPath = new Map(sources.map((source) => [source.path, source]));
  return Object.entries(rules).flatMap(([rule, check]: [string, Rule]) =>
    sources.flatMap((source) =>
      check(source, byPath).map((found) => ({
        ...found,
        rule: rule as RuleName,
        path: source.path,
      })),
    ),
  );
}

function at(line: number, message: string): Found {
  return { line, message };
}

function mayImport(from: string, to: string): boolean {
  const [own, other] = [folderOf(from), folderOf(to)];
  if (own === other) return true;
  const isPackage = [own, other].some(
    (folder) => folder !== undefined && packages.includes(folder),
  );
  return !isPackage && layerOf(other) > layerOf(own);
}

function upwards({ line, specifier }: Import): Found {
  return at(line, `"${specifier}" is not in a lower layer`);
}

/** Returns an import cycle through `start`, if there is one. */
function findCycle(start: string, files: ReadonlyMap<string, Source>): string[] | undefined {
  const seen = new Set<string>();
  const search = (path: string, trail: readonly string[]): string[] | undefined => {
    for (const { target } of files.get(path)?.imports ?? []) {
      if (target === start) return [...trail, start];
      if (target === undefined || seen.has(target)) continue;
      seen.add(target);
      const found = search(target, [...trail, target]);
      if (found) return found;
    }
    return undefined;
  };
  return search(start, [start]);
}

function packagesOutside(
  { path, imports }: Source,
  named: RegExp,
  folders: readonly string[],
): Found[] {
  if (folders.some((folder) => path.startsWith(folder))) return [];
  return imports
    .filter(({ specifier }) => named.test(packageOf(specifier)))
    .map(({ line, specifier }) => at(line, `"${specifier}" belongs in ${folders.join(' and ')}`));
}

/** Returns the package name of an import specifier, including its scope. */
function packageOf(specifier: string): string {
  return specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');
}

const clockModules = /^(node:)?(timers(\/promises)?|perf_hooks)$/;

function clockImports({ imports }: Source): Found[] {
  const importsClockOrRandom = ({ specifier, names }: Import): boolean =>
    clockModules.test(specifier) ||
    (/^(node:)?crypto$/.test(specifier) && names.some((name) => /^(random|getRandom)/.test(name)));
  return imports
    .filter(importsClockOrRandom)
    .map(({ line, specifier }) =>
      at(line, `"${specifier}" provides time or randomness: use a Clock or a Random`),
    );
}

const clockNames = new Set(['performance', 'setTimeout', 'setInterval', 'setImmediate']);
const clockCalls = new Set([
  'Date.now',
  'Math.random',
  'process.hrtime',
  'AbortSignal.timeout',
  'crypto.randomUUID',
  'crypto.randomBytes',
  'crypto.randomInt',
  'crypto.getRandomValues',
]);

function clockUses({ tree }: Source): Found[] {
  return nodes(tree, isClockUse).map((node) =>
    at(lineOf(node), `${node.getText(tree)}: use a Clock or a Random instead`),
  );
}

function isClockUse(node: ts.Node): boolean {
  if (ts.isPropertyAccessExpression(node)) return clockCalls.has(node.getText());
  if (ts.isNewExpression(node) || ts.isCallExpression(node)) {
    // `new Date(ms)` only converts a given time. `new Date()` and `Date()` read the clock.
    const asksNow = !node.arguments?.length || ts.isCallExpression(node);
    return asksNow && ts.isIdentifier(node.expression) && node.expression.text === 'Date';
  }
  return ts.isIdentifier(node) && clockNames.has(node.text) && isReference(node);
}

/** Returns whether an identifier refers to the global rather than naming a property or parameter. */
function isReference(node: ts.Identifier): boolean {
  const { parent } = node;
  if (ts.isPropertyAccessExpression(parent) && parent.name === node) {
    return parent.expression.getText() === 'globalThis';
  }
  return !('name' in parent && parent.name === node) || ts.isShorthandPropertyAssignment(parent);
}

function isDefaultExport(node: ts.Node): boolean {
  if (ts.isExportAssignment(node)) return true;
  if (ts.isExportSpecifier(node)) return node.name.text === 'default';
  return ts.canHaveModifiers(node)
    ? (ts.getModifiers(node) ?? []).some(({ kind }) => kind === ts.SyntaxKind.DefaultKeyword)
    : false;
}

function styled(source: Source, wanted: (node: ts.Node) => boolean): ts.Node[] {
  return source.generated ? [] : nodes(source.tree, wanted);
}

function nodes(tree: ts.Node, wanted: (node: ts.Node) => boolean): ts.Node[] {
  const found: ts.Node[] = [];
  visit(tree, (node) => {
    if (wanted(node)) found.push(node);
  });
  return found;
}
