import { phrase, StoreError } from '../../../base/errors.ts';
import type { SchemaProblem } from '../../models/model.ts';
import { plural } from '../../../base/runtime/plural.ts';
import type { PushChange } from './push-api.ts';

/** Creates the error for a schema file that cannot be pushed. */
export function schemaRefused(problems: readonly SchemaProblem[]): StoreError {
  const [first] = problems;
  const count = plural(problems.length, 'problem');
  const summary =
    first && ` Line ${first.line}, column ${first.column}: ${first.message} ${first.hint}`;
  const message = `The schema has ${count}, so nothing was changed.${summary ?? ''}`;
  return new StoreError('BAD_USER_INPUT', message, { field: 'sdl', problems });
}

export function forceRequired(changes: readonly PushChange[]): StoreError {
  const breaking = changes.filter((change) => change.breaking);
  return new StoreError(
    'BAD_USER_INPUT',
    `The schema has ${plural(breaking.length, 'breaking change')}, so nothing was changed. ${breaking[0]?.description ?? ''} To push it anyway, set "force".`,
    { field: 'force', changes },
  );
}

export function versionConflict(version: number, expected: number): StoreError {
  return new StoreError(
    'CONFLICT',
    `The schema is at version ${version}; expected ${expected}. Read it again with pushedSchema, and then push.`,
    { version },
  );
}

export function keyspaceReplaced(keyspace: string): StoreError {
  const message = `Keyspace "${keyspace}" was created or dropped during the push.`;
  return new StoreError('CONFLICT', message, { keyspace });
}

export function pushInterrupted({ code, phrase: cause, details }: StoreError): StoreError {
  return new StoreError(
    code,
    phrase`The push was interrupted, and may be partly applied. A gateway resumes it automatically. Push again to see the result. ${cause}`,
    { ...details, outcome: 'UNKNOWN' },
  );
}
