import { createReadStream } from 'node:fs';
import { rootSource } from '../../../base/json/source.ts';
import type { RawJson } from '../../../base/json/raw.ts';
import { sameNumber } from '../../../base/json/number.ts';
import { transactionLimits } from '../../../data/service/transactions/transaction-api.ts';
import { UsageError, stringFlag, type Flags } from '../args.ts';
import { standardStreams, type CliContext } from '../context.ts';
import { checkInputFile } from '../file-paths.ts';
import { decodeChunks, FileError, resolveEncoding } from '../transfer/decode.ts';
import { leaf, list, object, oneOf, ShapeError } from './json-shape.ts';
import { findSyntaxProblem, locate, type SyntaxProblem } from './json-syntax.ts';

/** The arguments of `transact`. Every scalar and value is the `RawJson` from the file. */
export interface TransactionFile {
  readonly checks?: readonly unknown[];
  readonly writes?: readonly unknown[];
  readonly idempotencyKey?: RawJson;
}

/** Leaves room for indentation. The gateway enforces the limit on the values themselves. */
const maxCharacters = 8 * transactionLimits.bytes;

const string = leaf('a string in double quotes', (text) => text.startsWith('"'));
const boolean = leaf('true or false', (text) => text === 'true' || text === 'false');
const seconds = leaf('a whole number of seconds', (text) => Number.isSafeInteger(Number(text)));
const anyJson = leaf('JSON', () => true);
const value = leaf(
  'JSON other than null (use a delete to remove a key)',
  (text) => text !== 'null',
);
const amount = leaf(
  'a number that a 64-bit float holds exactly',
  (text) => Number.isFinite(Number(text)) && sameNumber(text, String(Number(text))),
);

const key = { keyspace: string, key: string };
const expiry = { ttlSeconds: seconds, keepExpiry: boolean };
const valueAtPath = object({ path: string, value: anyJson });
const change = oneOf({
  set: valueAtPath,
  unset: object({ path: string }),
  add: valueAtPath,
  remove: valueAtPath,
  increment: object({ path: string }, { by: amount, min: amount, max: amount }),
});
const check = object({ ...key, expect: oneOf({ absent: boolean, value, context: string }) });
const write = oneOf({
  put: object({ ...key, value }, { ...expiry, overwrite: boolean }),
  update: object({ ...key, changes: list(change) }, expiry),
  delete: object(key),
});
const transaction = object(
  {},
  { checks: list(check), writes: list(write), idempotencyKey: string },
);

/** Reads a transaction from a file, or from standard input for `-`. Throws `UsageError` with the place of a mistake. */
export async function readTransactionFile(
  path: string,
  flags: Flags,
  { streams }: CliContext,
): Promise<TransactionFile> {
  const label = stringFlag(flags, 'encoding');
  const encoding = label === undefined ? undefined : resolveEncoding(label);
  if (path !== '-') checkInputFile(path);
  const name = path === '-' ? 'stdin' : path;
  const input = path === '-' ? (streams ?? standardStreams()).input : createReadStream(path);
  let text = '';
  try {
    for await (const chunk of decodeChunks(input, encoding)) {
      text += chunk;
      if (text.length > maxCharacters)
        throw new UsageError(
          `${name} is too large: over ${maxCharacters} characters. For bulk data, use "quorate import".`,
        );
    }
  } catch (error) {
    throw error instanceof FileError ? new UsageError(`${name}: ${error.message}`) : error;
  }
  return parseTransaction(text.replace(/\r\n?/g, '\n'), name);
}

function parseTransaction(text: string, name: string): TransactionFile {
  const fail = ({ offset, message }: SyntaxProblem): UsageError =>
    new UsageError(`${name}:${locate(text, offset)}: ${message}`);
  if (text.trim() === '')
    throw new UsageError(`${name} is empty. Expected a JSON object with checks and writes.`);
  const problem = findSyntaxProblem(text, 'A file holds one transaction.');
  if (problem) throw fail(problem);
  try {
    return transaction({ ...rootSource(text).span, text, path: '' }) as TransactionFile;
  } catch (error) {
    throw error instanceof ShapeError ? fail(error) : error;
  }
}
