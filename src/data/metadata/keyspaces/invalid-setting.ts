import { StoreError } from '../../../base/errors.ts';

/** `details.problem` is for a form or a schema file, which shows it at the setting. */
export function invalidSetting(
  keyspace: string,
  field: string,
  problem: string,
  details: { limit?: unknown; value?: unknown } = {},
): StoreError {
  const message = `Invalid settings for keyspace "${keyspace}": ${problem}`;
  return new StoreError('BAD_USER_INPUT', message, { field, ...details, problem });
}
