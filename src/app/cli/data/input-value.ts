import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { RawJson } from '../../../base/json/raw.ts';
import { UsageError, stringFlag, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { checkInputFile } from '../file-paths.ts';
import { truncate } from '../output/printable.ts';

/** Reads the value to write from the argument, `--file` or standard input. */
export async function readValue(
  valueArg: string | undefined,
  flags: Flags,
  { streams }: CliContext,
): Promise<RawJson> {
  const file = stringFlag(flags, 'file');
  if (valueArg !== undefined && file !== undefined)
    throw new UsageError('VALUE cannot be used with --file.');
  const isText = flags['text'] === true;
  if (valueArg !== undefined) return parseValue(valueArg, isText, 'The value');
  if (file !== undefined && file !== '-') {
    checkInputFile(file);
    return parseValue(decodeValue(readFileSync(file)), isText, file);
  }
  if (!streams || (streams.isInputTty && file === undefined))
    throw new UsageError(
      'Missing VALUE. Pass it as an argument, with --file, or on standard input.',
    );
  return parseValue(decodeValue(await buffer(streams.input)), isText, 'Standard input');
}

/** Parses a value to store, which cannot be null. */
export function parseValue(input: string, isText: boolean, source: string): RawJson {
  const value = parseJsonOrText(input, isText, source);
  if (value.text === 'null')
    throw new UsageError('A value cannot be null. Delete the key instead.');
  return value;
}

/** Validates `input` as JSON without reformatting it. With `isText`, encodes it as a JSON string. */
export function parseJsonOrText(input: string, isText: boolean, source: string): RawJson {
  if (isText) return new RawJson(JSON.stringify(input));
  const text = input.trim();
  try {
    JSON.parse(text);
  } catch {
    const preview = truncate(text, 40);
    throw new UsageError(
      text === ''
        ? `${source} is empty. Pass a JSON value, or use --text for an empty string.`
        : `${source} is not valid JSON: ${preview}. For a string, use --text or quote it: '"${preview}"'.`,
    );
  }
  return new RawJson(text);
}

/** Decodes UTF-8, or UTF-16 if there is a byte-order mark. The mark is not part of the value. */
function decodeValue(bytes: Uint8Array): string {
  const [first, second] = bytes;
  const isLittleEndian = first === 0xff && second === 0xfe;
  const isBigEndian = first === 0xfe && second === 0xff;
  try {
    const encoding = isLittleEndian ? 'utf-16le' : isBigEndian ? 'utf-16be' : 'utf-8';
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new UsageError(
      'The value must be encoded as UTF-8, or as UTF-16 with a byte-order mark.',
    );
  }
}
