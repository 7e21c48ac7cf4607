import { statSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { ConfigError } from '../../base/config/config.ts';
import { isRecord } from '../../base/config/yaml.ts';
import type { LoadedExtensions } from '../../api/graphql/extensions/extensions.ts';
import { describeUnfit, findUnfit } from '../../api/graphql/extensions/models/misfits.ts';
import type { Services } from '../../api/graphql/request-context.ts';
import { noModels } from '../../data/models/empty-schema.ts';
import { createExecutableSchema } from '../../api/graphql/schema.ts';

type Exports = Readonly<Record<string, unknown>>;

/** Reading the schemas of more would cost too much at every start. */
const maxCheckedTenants = 100;
const exportNames = ['typeDefs', 'resolvers', 'triggers', 'plugins'] as const;

/** Imports the module that the `extensions` setting names. Another `query` runs it again. Every error names the file. */
export async function importExtensions(file: string, query = ''): Promise<LoadedExtensions> {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (!stats?.isFile()) {
    const reason = stats ? 'it is not a file' : 'file not found';
    throw loadError(
      file,
      `${reason}. The path must include the file name's suffix, such as ".ts".`,
    );
  }
  const exports = (await import(pathToFileURL(file).href + query).catch((error: unknown) => {
    throw loadError(file, describeImportError(error), error);
  })) as Exports;
  return toExtensions(selectExports(exports, file), file);
}

/** Checks the types of extensions that come from untyped code. `source` starts each error message. */
export function toExtensions(
  { typeDefs, resolvers, triggers, plugins }: Exports,
  source: string,
): LoadedExtensions {
  const problems = [
    ...(typeDefs === undefined || [typeDefs].flat().every(isTypeDefs)
      ? []
      : ['typeDefs: must be a string, a parsed GraphQL document, or a list of those']),
    ...(resolvers === undefined || [resolvers].flat().every(isRecord)
      ? []
      : ['resolvers: must be an object, such as { Query: { hello: () => "world" } }']),
    ...findTriggerProblems(triggers),
    ...findPluginProblems(plugins),
  ];
  if (problems.length > 0) throw new ConfigError(problems.map((line) => `${source}: ${line}`));
  return { typeDefs, resolvers, triggers, plugins, source } as LoadedExtensions;
}

/** Throws if the extensions do not form a valid schema with the built-in one. */
export function checkSchema(extensions: LoadedExtensions): void {
  createExecutableSchema({ extensions });
}

/** Logs each field and trigger that no tenant gets. Once a schema is pushed, that usually means a misspelled model. */
export async function warnOfUnusedExtensions(
  { tenants, schemas, log }: Services,
  extensions: LoadedExtensions,
): Promise<void> {
  const base = createExecutableSchema({ extensions });
  let unused = findUnfit(base, noModels);
  const all = unused.length > 0 ? await tenants.tenants.list() : [];
  if (all.length > maxCheckedTenants) return;
  let hasSchema = false;
  for (const { storedName } of all) {
    const pushed = unused.length > 0 && (await schemas.find(storedName));
    if (!pushed) continue;
    hasSchema = true;
    unused = findUnfit(base, pushed.compiled).filter((one) =>
      unused.some(({ name }) => name === one.name),
    );
  }
  if (hasSchema) for (const one of unused) log.warn(`${describeUnfit(one)} No tenant gets it.`);
  else if (unused.length > 0) log.info('Server code that needs a model waits for the first push.');
}

function isTypeDefs(value: unknown): boolean {
  return typeof value === 'string' || (isRecord(value) && value['kind'] === 'Document');
}

function findTriggerProblems(triggers: unknown): readonly string[] {
  if (triggers === undefined) return [];
  if (!isRecord(triggers))
    return ['triggers: must be an object, such as { async Comment({ id, record }) {} }'];
  return Object.entries(triggers).flatMap(([name, handler]) => {
    if (!/^[A-Z]\w*$/.test(name)) return `triggers.${name}: must have the name of a model`;
    return typeof handler === 'function' ? [] : `triggers.${name}: must be a function`;
  });
}

function findPluginProblems(plugins: unknown): readonly string[] {
  if (plugins === undefined) return [];
  if (!Array.isArray(plugins)) return ['plugins: must be a list, such as [usePlugin()]'];
  return plugins.flatMap((plugin: unknown, index) => {
    // A plugin without hooks is valid, so these two mistakes would otherwise disable one silently.
    if (typeof plugin === 'function') return `plugins[${index}]: is a function; call it`;
    if (plugin instanceof Promise) return `plugins[${index}]: is a promise; await it`;
    return isRecord(plugin) ? [] : `plugins[${index}]: must be a Yoga or Envelop plugin`;
  });
}

/** Combines the named exports with the members of the default export. A CommonJS module has both. */
function selectExports(exports: Exports, file: string): Exports {
  const defaults = isRecord(exports['default']) ? exports['default'] : {};
  const all = { ...defaults, ...exports };
  const normalize = (name: string): string => name.toLowerCase().replace(/s$/, '');
  for (const name of exportNames) {
    if (name in defaults && defaults[name] !== all[name])
      throw loadError(
        file,
        `"${name}" is both a named export and in the default export. Remove one.`,
      );
    const similar = Object.keys(all).find((other) => normalize(other) === normalize(name));
    if (similar !== undefined && !(name in all))
      throw loadError(file, `it exports "${similar}"; did you mean "${name}"?`);
  }
  if (exportNames.some((name) => all[name] !== undefined)) return all;
  throw loadError(
    file,
    'it exports none of typeDefs, resolvers, triggers and plugins. Export them by name, or in a default export that is an object.',
  );
}

/** Adds the first position in the stack trace that is outside Node.js, if there is one. */
function describeImportError(error: unknown): string {
  const { name, message, stack } = Object(error) as Partial<Error>;
  if (message === undefined) return `it threw ${String(error)}`;
  const description = name === 'Error' ? message : `${String(name)}: ${message}`;
  const [, path, position] =
    /(file:\/\/\S+?|(?<=^|[( ])\/\S+?)((?::\d+)+)\)?$/m.exec(stack ?? '') ?? [];
  if (path === undefined || path === import.meta.url) return description;
  return `${description} (at ${path.startsWith('file:') ? fileURLToPath(path) : path}${position ?? ''})`;
}

function loadError(file: string, reason: string, cause?: unknown): Error {
  return new Error(`Cannot load the extensions in ${file}: ${reason}`, { cause });
}
