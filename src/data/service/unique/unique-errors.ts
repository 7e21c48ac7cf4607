import { badInput, joinPhrases, marked, phrase, StoreError } from '../../../base/errors.ts';
import {
  foldingNote,
  indexLimits,
  wildcard,
  type IndexDefinition,
} from '../../../replication/indexing/definition.ts';
import type { SkipReason } from '../../../replication/indexing/encoding.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import type { FieldError } from '../../models/validation/field-errors.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';

interface Subject {
  readonly keyspace: string;
  readonly index: string;
  readonly key: string;
}

/** The message must not name `existingKey`, because the caller may not be allowed to read it. */
export function uniqueViolation(
  { name: keyspace, model }: Keyspace,
  { name: index, fields, ...options }: IndexDefinition,
  keys: { readonly key: string; readonly existingKey: string },
): StoreError {
  const details = { keyspace, index, ...keys };
  const note = foldingNote(options);
  if (model) {
    const names = fields.map((path) =>
      namesIn(path)
        .filter((name) => name !== wildcard)
        .join('.'),
    );
    const quoted = names.map((name) => phrase`"${marked('field', name)}"`);
    const message = phrase`Another ${keyspace} already has this ${joinPhrases(quoted, ' and ')}, which must be unique${note}. This record was not written. Use another value, or change that record first.`;
    const taken =
      names.length > 1 ? 'This combination is already taken.' : 'This value is already taken.';
    return new StoreError('UNIQUE_VIOLATION', message, {
      ...details,
      field: names.join(', '),
      fields: names.map((path): FieldError => ({ path, message: taken })),
    });
  }
  const message = `Another key in keyspace "${keyspace}" already has this value in unique index "${index}"${note}. Nothing was written. Use another value, or change that key first.`;
  return new StoreError('UNIQUE_VIOLATION', message, details);
}

const problems: Readonly<Record<SkipReason, string>> = {
  OBJECT: 'a field holds an object',
  LIST: 'a field without "*" holds a list, or a list contains another list',
  NOT_A_LIST: 'a field with "*" holds something other than a list',
  TOO_LONG: `the values exceed ${indexLimits.termBytes} bytes together, or a number is out of range`,
  TOO_MANY_ELEMENTS: `a list has more than ${indexLimits.listElements} elements`,
  INVALID_STRING: 'a string contains a lone surrogate',
};

export function unindexableValue(details: Subject & { readonly reason: SkipReason }): StoreError {
  const { keyspace, index, reason } = details;
  const message = `Unique index "${index}" of keyspace "${keyspace}" cannot hold this value: ${problems[reason]}. Change the value, or set the field to null.`;
  return new StoreError('BAD_USER_INPUT', message, { field: 'value', ...details });
}

export function tooManyClaims(count: number): StoreError {
  const limit = indexLimits.claims;
  const message = `Too many new or renewed values in unique indexes: ${count} (limit ${limit} per write or transaction). Split the request.`;
  return badInput(message, 'value', { limit, value: count });
}
