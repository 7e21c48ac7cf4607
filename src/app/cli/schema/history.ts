import { integerFlag, UsageError, type Flags } from '../args.ts';
import type { SendQuery } from '../client/action.ts';
import { newField } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { createReader } from '../indexes/index-client.ts';
import { printable } from '../output/printable.ts';
import { alignRight, formatTable } from '../output/table.ts';

interface KeptVersion {
  readonly version: number;
  readonly pushedAt: string | null;
  readonly author: string | null;
}

const noSchema = 'No schema has been pushed. Run "quorate push FILE".';

export async function schemaCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const version = versionFlag(flags);
  const isHistory = flags['history'] === true;
  if (isHistory && version !== undefined)
    throw new UsageError('Give either --history or --version, not both.');
  const read = createReader(flags, ctx);
  const print = (pushedSchema: object | null, text: string | undefined, missing = noSchema) => {
    if (flags['json'] === true) ctx.print(`${JSON.stringify({ pushedSchema }, undefined, 2)}\n`);
    else if (text === undefined) ctx.printErr(`${missing}\n`);
    else ctx.print(text);
    return pushedSchema ? exitCodes.ok : exitCodes.noMatch;
  };
  if (isHistory) {
    const history = await readHistory(read);
    return print(history ? { history } : null, history && formatHistory(history));
  }
  if (version !== undefined) {
    const sdl = await readVersion(read, version);
    return print(sdl === undefined ? null : { version, sdl }, sdl, notKept(version));
  }
  type Current = { pushedSchema: { sdl: string } | null };
  const { pushedSchema } = await read<Current>('{ pushedSchema { version sdl } }');
  return print(pushedSchema, pushedSchema?.sdl);
}

export function versionFlag(flags: Flags): number | undefined {
  return integerFlag(flags, 'version', { min: 1, max: 2 ** 31 - 1 });
}

export function notKept(version: number): string {
  return `Version ${version} of the schema is not kept, or has models that this credential cannot access. "quorate schema --history" lists the versions.`;
}

/** Returns the file of a version, or undefined if the history lacks it. */
export async function readVersion(read: SendQuery, version: number): Promise<string | undefined> {
  // An older gateway would reject the argument with a less helpful message.
  if (!(await readHistory(read))) return undefined;
  const { pushedSchema } = await read<{ pushedSchema: { history: { sdl: string }[] } | null }>(
    'query ($version: Int) { pushedSchema { history(version: $version) { sdl } } }',
    { version },
  );
  return pushedSchema?.history[0]?.sdl;
}

/** Returns undefined if no schema has been pushed. */
async function readHistory(read: SendQuery): Promise<readonly KeptVersion[] | undefined> {
  const { pushedSchema } = await read<{ pushedSchema: { history?: KeptVersion[] } | null }>(
    `{ pushedSchema { version ${newField('history', 'version pushedAt author')} } }`,
  );
  if (pushedSchema && !pushedSchema.history)
    throw new Error('This gateway keeps no earlier versions of a schema. Upgrade it.');
  return pushedSchema?.history;
}

function formatHistory(history: readonly KeptVersion[]): string {
  const rows = history.map(({ version, pushedAt, author }) => [
    String(version),
    pushedAt ?? 'unknown',
    printable(author ?? 'unknown'),
  ]);
  return formatTable([alignRight('VERSION'), 'PUSHED', 'AUTHOR'], rows);
}
