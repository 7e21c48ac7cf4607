import { readdirSync } from 'node:fs';
import { StoreError } from '../../../base/errors.ts';
import { checkIndex } from '../../../replication/indexing/definition.ts';
import { UsageError } from '../args.ts';
import { truncate } from '../output/printable.ts';

/**
 * Throws `UsageError` unless the arguments of `index create` define a valid index. Returns a warning if one field may
 * be the result of an unquoted `*`, or a comma-separated list.
 */
export function checkDefinition(name: string, fields: readonly string[]): string | undefined {
  if (name.startsWith('/'))
    throw new UsageError(`Missing NAME before the field "${truncate(name, 64)}".`);
  fields.forEach(requireLeadingSlash);
  const expansion = findExpansion(fields);
  const advice = `Put the field in quotes: '${expansion?.pattern}'.`;
  if (expansion && expansion.paths.length > 1)
    throw new UsageError(
      `The shell expanded ${expansion.pattern} to ${expansion.paths.length} file names, such as ${expansion.paths[0]}. ${advice}`,
    );
  try {
    checkIndex({ name, fields });
  } catch (error) {
    throw error instanceof StoreError ? new UsageError(error.message) : error;
  }
  // A single match can be a coincidence, so it must not block the command.
  if (expansion)
    return `${expansion.paths[0]} is also a file name. If you typed ${expansion.pattern}, the shell expanded it: drop the index and create it again. ${advice}`;
  // A member's name can end with a comma, so this is only a warning too.
  const listed = fields.find((field) => /,\s*(\/|$)/.test(field));
  return (
    listed &&
    `The comma in "${truncate(listed, 64)}" is part of a member's name. If you meant several fields, drop the index and create it again with only spaces between them.`
  );
}

function requireLeadingSlash(field: string): void {
  if (field === '' || field.startsWith('/')) return;
  const problem = `A field must start with "/"; got "${truncate(field, 64)}".`;
  if (/^[A-Za-z]:[/\\]/.test(field))
    throw new UsageError(
      `${problem} If Git Bash converted it to a path, set MSYS_NO_PATHCONV=1 and try again.`,
    );
  const pointer = `/${field
    .replace(/^\$\./, '')
    .replace(/\[\*?\]/g, '/*')
    .replaceAll('.', '/')}`;
  throw new UsageError(`${problem} Did you mean '${truncate(pointer, 64)}'?`);
}

/** Finds fields that are all the visible entries of one directory, as a shell passes them for `/directory/*`. */
function findExpansion(
  fields: readonly string[],
): { readonly pattern: string; readonly paths: readonly string[] } | undefined {
  const given = new Set(fields);
  const directories = new Set(fields.map((field) => field.slice(0, field.lastIndexOf('/') + 1)));
  return [...directories]
    .map((directory) => ({ pattern: `${directory}*`, paths: listDirectory(directory) }))
    .find(({ paths }) => paths.length > 0 && paths.every((path) => given.has(path)));
}

function listDirectory(directory: string): readonly string[] {
  try {
    const names = readdirSync(directory).filter((name) => !name.startsWith('.'));
    return names.toSorted().map((name) => directory + name);
  } catch {
    return [];
  }
}
