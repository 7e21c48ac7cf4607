import { asSentence, textOf, type Phrase } from '../../../base/errors.ts';
import { UsageError } from '../args.ts';

export class FileError extends Error {
  readonly line: number;
  /** The message without the line number. */
  readonly problem: string;
  /** `problem` with its marks. */
  readonly markedProblem: Phrase;
  /** The column or field at fault, if the error has one. */
  readonly column: string | undefined;

  constructor(line: number, message: Phrase, column?: string) {
    const problem = asSentence(message);
    super(`Line ${line}: ${textOf(problem)}`);
    this.problem = textOf(problem);
    this.markedProblem = problem;
    this.name = 'FileError';
    this.line = line;
    this.column = column;
  }
}

/** The start of a file's text, and the chunks after it. */
export interface PeekedText {
  readonly start: string;
  readonly rest: AsyncIterable<string>;
}

export async function* prepend<T>(first: T, rest: AsyncIterable<T>): AsyncGenerator<T, void, void> {
  yield first;
  yield* rest;
}

/** Returns the canonical name of a WHATWG encoding label. Throws `UsageError` for an unknown one. */
export function resolveEncoding(name: string): string {
  try {
    return new TextDecoder(name).encoding;
  } catch {
    throw new UsageError(
      `--encoding must be an encoding such as utf-8, utf-16le, windows-1252 or shift_jis; got "${name}".`,
    );
  }
}

/**
 * Decodes a file to text. Without an explicit encoding, it detects UTF-16 from a byte-order mark or alternating zero
 * bytes, and otherwise requires UTF-8. Legacy code pages are never guessed, because the same bytes are valid in many of
 * them.
 */
export async function* decodeChunks(
  chunks: AsyncIterable<Uint8Array>,
  explicitEncoding?: string,
): AsyncGenerator<string, void, void> {
  let decoder: TextDecoder | undefined;
  let line = 1;
  let endsWithReturn = false;
  const read = (bytes?: Uint8Array): string => {
    decoder ??= new TextDecoder(explicitEncoding ?? detectEncoding(bytes ?? new Uint8Array()), {
      fatal: true,
    });
    try {
      const text = decoder.decode(bytes, { stream: bytes !== undefined });
      line += countLineBreaks(text) - (endsWithReturn && text.startsWith('\n') ? 1 : 0);
      if (text !== '') endsWithReturn = text.endsWith('\r');
      return text;
    } catch {
      const { encoding } = decoder;
      throw new FileError(
        line + linesBeforeError(bytes, encoding),
        `the file is not valid ${encoding.toUpperCase()}. Pass its encoding, such as --encoding windows-1252.`,
      );
    }
  };
  for await (const chunk of withMinFirstChunk(chunks, 4)) yield read(chunk);
  yield read();
}

/** Joins chunks until the first one has `minBytes`, because a pipe may deliver a file's signature in pieces. */
export async function* withMinFirstChunk(
  chunks: AsyncIterable<Uint8Array>,
  minBytes: number,
): AsyncGenerator<Uint8Array, void, void> {
  let start: Uint8Array | undefined = new Uint8Array();
  for await (const chunk of chunks) {
    if (start === undefined) {
      yield chunk;
      continue;
    }
    start = Buffer.concat([start, chunk]);
    if (start.length < minBytes) continue;
    yield start;
    start = undefined;
  }
  if (start !== undefined) yield start;
}

function detectEncoding(bytes: Uint8Array): string {
  const [first, second, third, fourth] = bytes;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  if (first !== 0 && second === 0 && third !== 0 && fourth === 0) return 'utf-16le';
  if (first === 0 && second !== 0 && third === 0 && fourth !== 0) return 'utf-16be';
  return 'utf-8';
}

/** Counts line breaks: LF, CRLF and CR. */
export function countLineBreaks(text: string): number {
  let count = 0;
  for (let index = text.indexOf('\r'); index >= 0; index = text.indexOf('\r', index + 1))
    if (text[index + 1] !== '\n') count++;
  for (let index = text.indexOf('\n'); index >= 0; index = text.indexOf('\n', index + 1)) count++;
  return count;
}

/** Counts the lines before the first invalid byte, because `TextDecoder` does not report a position. */
function linesBeforeError(bytes: Uint8Array | undefined, encoding: string): number {
  const readable = new TextDecoder(encoding).decode(bytes ?? new Uint8Array());
  const errorIndex = readable.indexOf('\ufffd');
  return countLineBreaks(errorIndex < 0 ? readable : readable.slice(0, errorIndex));
}
