import { Readable, pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { prepend, withMinFirstChunk } from './decode.ts';

const decompressAdvice = 'Decompress it first, or compress it with gzip';
const saveAsCsvAdvice = 'Save the sheet as CSV (UTF-8) and import that file';
const convertAdvice = 'Export its data as CSV or JSON Lines and import that file';

/** Formats that import does not read, by their first bytes in Latin-1. */
/* eslint-disable no-control-regex -- file signatures contain control characters */
const unsupported: readonly (readonly [signature: RegExp, name: string, advice: string])[] = [
  [/^PK\x03\x04[^]*opendocument/, 'an OpenDocument spreadsheet (.ods)', saveAsCsvAdvice],
  [
    /^PK\x03\x04[^]*(\[Content_Types\]|xl\/|docProps\/|_rels\/)/,
    'an Excel workbook (.xlsx)',
    saveAsCsvAdvice,
  ],
  [
    /^PK(\x03\x04|\x05\x06)/,
    'a ZIP archive or an Excel workbook (.xlsx)',
    'Extract the file, or save the sheet as CSV',
  ],
  [/^\xd0\xcf\x11\xe0/, 'an Excel workbook (.xls)', saveAsCsvAdvice],
  [/^\x1f\x8b/, 'compressed with gzip twice', 'Decompress it once'],
  [/^\x28\xb5\x2f\xfd/, 'compressed with Zstandard', decompressAdvice],
  [/^BZh\d1AY&SY/, 'compressed with bzip2', decompressAdvice],
  [/^\xfd7zXZ\x00/, 'compressed with xz', decompressAdvice],
  [/^7z\xbc\xaf/, 'a 7-Zip archive', 'Extract the file first'],
  [/^[^]{257}ustar(\x00| {2}\x00)/, 'a tar archive', 'Extract the file first'],
  [/^PAR1\x15/, 'a Parquet file', convertAdvice],
  [/^Obj\x01/, 'an Avro file', convertAdvice],
  [/^SQLite format 3\x00/, 'an SQLite database', convertAdvice],
  [/^PGDMP[\x00-\x08]|^PGCOPY\n\xff/, 'a binary Postgres dump', convertAdvice],
  [/^%PDF-\d/, 'a PDF document', convertAdvice],
  [/^(\xef\xbb\xbf)?\s*<(\?xml|!doctype html|html)/i, 'XML or HTML', convertAdvice],
];
/* eslint-enable no-control-regex */

const signatureBytes = 512;

/** Yields the bytes of a text file, decompressing gzip. Throws a specific error for other binary formats. */
export async function* decompressInput(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  const file = await peek(chunks);
  const content = file.start.startsWith('\x1f\x8b') ? await peek(gunzipChunks(file.chunks)) : file;
  const [, name, advice] = unsupported.find(([signature]) => signature.test(content.start)) ?? [];
  if (name !== undefined && advice !== undefined)
    throw new Error(`Cannot import the file: it is ${name}. ${advice}.`);
  yield* content.chunks;
}

/** Returns the first bytes as Latin-1 text, and all chunks including the first. */
async function peek(
  source: AsyncIterable<Uint8Array>,
): Promise<{ readonly start: string; readonly chunks: AsyncIterable<Uint8Array> }> {
  const rest = withMinFirstChunk(source, signatureBytes);
  const first = (await rest.next()).value ?? new Uint8Array();
  const start = Buffer.from(first.subarray(0, signatureBytes)).toString('latin1');
  return { start, chunks: prepend(first, rest) };
}

async function* gunzipChunks(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  const gunzip = createGunzip({ chunkSize: 262_144 });
  // The pipeline destroys `gunzip` with any error, so the loop below throws it.
  pipeline(Readable.from(chunks, { objectMode: false }), gunzip, () => undefined);
  try {
    yield* gunzip as AsyncIterable<Uint8Array>;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (!code?.startsWith('Z_')) throw error;
    throw new Error(
      `Cannot decompress the file: the gzip data is damaged or truncated (${message}). Import an intact copy, without --skip.`,
      { cause: error },
    );
  }
}
