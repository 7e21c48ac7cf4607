import * as schemaFile from '../../../api/graphql/schema-file/check-file.ts';
import { printServerTypes } from '../../../api/graphql/schema-file/server-types.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { importExtensions } from '../../assembly/extensions.ts';
import { UsageError, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { printable } from '../output/printable.ts';
import { formatProblems, formatWarnings, formatWrites } from './format.ts';
import { readSchemaFile } from './push-client.ts';
import { hasExtensions, serverFileBeside } from './server-file.ts';

export async function checkCommand(
  flags: Flags,
  ctx: CliContext,
  [file = '']: readonly string[],
): Promise<number> {
  const [output, other] = ['print-api', 'print-types', 'json'].filter((name) => flags[name]);
  if (other !== undefined) throw new UsageError(`Give either --${output} or --${other}, not both.`);
  const source = { file, sdl: readSchemaFile(file) };
  const server = serverFileBeside(file);
  // The types are needed to write the server's code, so a mistake in that must not prevent them.
  const checksServer = output !== 'print-types' && hasExtensions(server);
  const extensions = checksServer ? await importExtensions(server) : undefined;
  const checked = schemaFile.checkSchemaFile(source.sdl, extensions);
  const printJson = (value: object) => ctx.print(`${JSON.stringify(value, undefined, 2)}\n`);
  if ('problems' in checked) {
    if (output === 'json') printJson({ ...checked, serverProblems: [] });
    else ctx.printErr(`${formatProblems(source, checked.problems)}\n`);
    return 1;
  }
  const { compiled, warnings, unfit } = checked;
  const plans = schemaFile.planNewWrites(compiled);
  if (output === 'json') {
    const { writes, upserts } = plans;
    printJson({ problems: [], serverProblems: unfit, warnings, writes, upserts });
    return unfit.length > 0 ? 1 : 0;
  }
  const serverProblems = unfit.map((problem) => `${server}: ${printable(problem)}\n`);
  ctx.printErr(formatWarnings(source, checked) + serverProblems.join(''));
  if (unfit.length > 0) return 1;
  if (output === 'print-api') ctx.print(schemaFile.printAppApi(checked));
  else if (output === 'print-types') ctx.print(printServerTypes(compiled));
  else {
    const subject = checksServer ? `${file} and ${server} are` : `${file} is`;
    ctx.print(
      `${formatWrites(plans)}${subject} valid (${plural(compiled.models.length, 'model')}).\n`,
    );
  }
  return 0;
}
