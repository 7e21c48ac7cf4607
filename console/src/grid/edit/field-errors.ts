import type { RequestError } from '../../api/client.ts';
import { childPath, namesIn } from '../../../../src/base/json/pointer.ts';
import type { Source } from '../source.ts';
import { currentName } from '../../../../src/data/models/current-names.ts';

/** An entry of an error's `extensions.fields`. */
interface FieldError {
  readonly path: string;
  readonly message: string;
}

/** Stands for the key among the paths of a form's fields. No path looks like it. */
export const keyInput = 'key';

/** Returns a server error's message by the path of each field that it is about. It is empty for other errors. */
export function fieldErrors(
  { code, message, details }: RequestError,
  { model, indexes }: Pick<Source, 'model' | 'indexes'>,
): ReadonlyMap<string, string> {
  if (code === 'UNIQUE_VIOLATION') {
    const fields = indexes.find(({ name }) => name === details['index'])?.fields ?? [];
    const paths = fields.map((path) => namesIn(path).map((name) => childPath('', name))[0] ?? '');
    return new Map(paths.map((path) => [path, uniqueMessage(fields.length, details)]));
  }
  const { derivedFrom } = model?.shape ?? {};
  if (code === 'CONFLICT' && derivedFrom)
    return new Map(
      derivedFrom.map((name) => [
        `/${name}`,
        uniqueMessage(derivedFrom.length, { existingKey: details['key'] }),
      ]),
    );
  const fieldOf = (name: string) => model?.shape.fields.find((one) => currentName(one) === name);
  if (Array.isArray(details['fields']))
    return byColumn(details['fields'] as FieldError[], (name) =>
      name === 'id' ? keyInput : `/${fieldOf(name)?.name ?? name}`,
    );
  const name = details['field'];
  if (typeof name !== 'string') return new Map();
  const field = fieldOf(topLevelOf(name));
  if (field) return new Map([[`/${field.name}`, message]]);
  return new Map(['key', 'id', 'input.id'].includes(name) ? [[keyInput, message]] : []);
}

/** Returns `address` for `address.city`, and `tags` for `tags[2]`. */
function topLevelOf(path: string): string {
  return path.replace(/[.[].*/s, '');
}

/** An object or a list has one input, which shows the messages of all its parts. */
function byColumn(
  errors: readonly FieldError[],
  columnOf: (name: string) => string,
): ReadonlyMap<string, string> {
  const messages = new Map<string, string>();
  for (const { path, message } of errors) {
    const name = topLevelOf(path);
    const text = path === name ? message : `${path}: ${message}`;
    const earlier = messages.get(columnOf(name));
    messages.set(columnOf(name), earlier === undefined ? text : `${earlier} ${text}`);
  }
  return messages;
}

/** The error names the other key only if the caller may read it. */
function uniqueMessage(fieldCount: number, { existingKey }: RequestError['details']): string {
  const row =
    typeof existingKey === 'string' ? `Row ${JSON.stringify(existingKey)}` : 'Another row';
  return `${row} already has this ${fieldCount > 1 ? 'combination of values' : 'value'}, which must be unique.`;
}
