/** Loads the extensions for `quorate dev`, and again whenever one of their files is saved. */
import { realpathSync, writeFileSync } from 'node:fs';
import { createRequire, registerHooks } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import type { LoadedExtensions } from '../../../api/graphql/extensions/extensions.ts';
import { checkSchemaFile } from '../../../api/graphql/schema-file/check-file.ts';
import { printServerTypes } from '../../../api/graphql/schema-file/server-types.ts';
import { checkSchema, importExtensions } from '../../assembly/extensions.ts';
import type { CliContext } from '../context.ts';
import { printable } from '../output/printable.ts';
import { readSchemaFile } from '../schema/push-client.ts';
import { hasExtensions, readIfPresent, serverFileBeside } from '../schema/server-file.ts';

interface Files {
  /** The `extensions` setting. Default: `server.ts` beside the schema file, whenever there is one. */
  readonly configured: string | undefined;
  readonly schemaFile: string | undefined;
}

const pollMs = 150;
const ownSource = new URL('../../..', import.meta.url).href;

export class ServerCode {
  /** The last version that loaded. */
  extensions: LoadedExtensions | undefined;
  readonly #file: string;
  readonly #files: Files;
  readonly #ctx: CliContext;
  /** The text of the module and of the local files that it has imported, by path, from just before each was imported. */
  #loaded = new Map<string, string | undefined>();
  #loads = 0;

  /** Rejects if the code has a mistake. */
  static async open(files: Files, ctx: CliContext): Promise<ServerCode | undefined> {
    const file = files.configured ?? (files.schemaFile && serverFileBeside(files.schemaFile));
    if (file === undefined) return undefined;
    const code = new ServerCode(file, files, ctx);
    await code.#load();
    return code;
  }

  private constructor(file: string, files: Files, ctx: CliContext) {
    this.#file = file;
    this.#files = files;
    this.#ctx = ctx;
  }

  /** Calls `restart` after each save that loads, once two reads agree. Resolves when `isStopping` returns true. */
  async watch(restart: () => Promise<void>, isStopping: () => boolean): Promise<void> {
    const { clock, print, printErr } = this.#ctx;
    let seen = this.#loaded;
    while (!isStopping()) {
      await clock.sleep(pollMs);
      const texts = new Map([...this.#loaded.keys()].map((path) => [path, readIfPresent(path)]));
      const isDue = isDeepStrictEqual(texts, seen) && !isDeepStrictEqual(texts, this.#loaded);
      seen = texts;
      const previous = this.extensions;
      if (isDue)
        await this.#load().catch((error: unknown) =>
          printErr(
            `${(error as Error).message}\nStill running the previous code. Save the file to try again.\n`,
          ),
        );
      if (this.extensions === previous || isStopping()) continue;
      await restart();
      this.compareWithSchema();
      print(`Reloaded ${this.#file}.\n`);
    }
  }

  /** Reports the fields and triggers that the schema file does not fit, and updates the types of `server.ts`. */
  compareWithSchema(): void {
    const { schemaFile } = this.#files;
    if (schemaFile === undefined || !this.extensions) return;
    try {
      const checked = checkSchemaFile(readSchemaFile(schemaFile), this.extensions);
      // The push reports these.
      if ('problems' in checked) return;
      for (const problem of checked.unfit)
        this.#ctx.printErr(`${this.#file}: Warning: ${printable(problem)}\n`);
      if (resolve(this.#file) !== resolve(serverFileBeside(schemaFile))) return;
      const path = join(dirname(schemaFile), 'server.generated.ts');
      const types = printServerTypes(checked.compiled);
      if (readIfPresent(path) !== types) writeFileSync(path, types);
    } catch (error) {
      this.#ctx.printErr(`Cannot update the types of ${this.#file}: ${(error as Error).message}\n`);
    }
  }

  async #load(): Promise<void> {
    const file = this.#file;
    const { cache } = createRequire(import.meta.url);
    for (const path of this.#loaded.keys()) Reflect.deleteProperty(cache, path);
    this.#loaded = new Map();
    this.#track(resolve(file));
    if (this.#files.configured === undefined && !hasExtensions(file)) {
      this.extensions = undefined;
      return;
    }
    if (readIfPresent(file) !== undefined) this.#track(realpathSync(file));
    const query = `?load=${(this.#loads += 1)}`;
    const hooks = this.#followImports(query);
    const extensions = await importExtensions(file, query).finally(() => hooks.deregister());
    checkSchema(extensions);
    this.extensions = extensions;
  }

  #track(path: string): void {
    if (!this.#loaded.has(path)) this.#loaded.set(path, readIfPresent(path));
  }

  /** Node.js runs a module once for each URL, so the local imports get the same query. Packages are loaded once. */
  #followImports(query: string) {
    return registerHooks({
      resolve: (specifier, context, next) => {
        const { parentURL = '', conditions } = context;
        const isOwn = parentURL.startsWith('file:') && this.#loaded.has(fileURLToPath(parentURL));
        if (!isOwn || !/^[.#]/.test(specifier)) return next(specifier, context);
        const wanted = new URL(specifier, parentURL);
        // The file may not exist yet.
        if (!wanted.href.startsWith(ownSource)) this.#track(fileURLToPath(wanted));
        const resolved = next(specifier, context);
        const { url } = resolved;
        if (!url.startsWith('file:') || url.startsWith(ownSource)) return resolved;
        this.#track(fileURLToPath(url));
        return [...conditions].includes('import') ? { ...resolved, url: url + query } : resolved;
      },
    });
  }
}
