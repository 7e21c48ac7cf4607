import { isAscii } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import { StoreError } from '../../base/errors.ts';

/** An HTTP-level error that rejects a request before any operation runs. */
export class HttpError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/**
 * Rejects a POST whose body is not uncompressed UTF-8 JSON. This also prevents CSRF: browsers send form and text bodies
 * cross-origin without a preflight.
 */
export function checkContentType(contentType = '', encoding = 'identity'): void {
  if (contentType === 'application/json' && encoding === 'identity') return;
  const [mediaType, ...parameters] = contentType.toLowerCase().split(';');
  if (mediaType?.trim() !== 'application/json') {
    throw new HttpError(
      415,
      'Unsupported content type. Send JSON with "Content-Type: application/json".',
    );
  }
  const charset = parameters.map((part) => part.trim()).find((part) => part.startsWith('charset='));
  if (charset !== undefined && !['utf-8', 'utf8'].includes(charset.slice(8).replaceAll('"', ''))) {
    throw new HttpError(415, 'Unsupported charset. Encode the request body as UTF-8.');
  }
  if (encoding.toLowerCase() !== 'identity') {
    // Rules out decompression bombs. Documents and values are too small to need compression.
    throw new HttpError(415, 'Unsupported content encoding. Send the request body uncompressed.');
  }
}

/** Accounts for the bytes of a body as they arrive. `grow` throws if the budget is exceeded. */
export interface ByteBudget {
  grow(bytes: number): void;
}

/**
 * Reads the body as text. Bytes are counted as they arrive, because `Content-Length` may be missing or wrong. Uses
 * events because an async iterator costs more than reading a typical body.
 *
 * The server's `requestTimeout` bounds the time. Throws `HttpError`, or whatever `budget` throws.
 */
export async function readBody(
  request: IncomingMessage,
  maxBytes: number,
  budget: ByteBudget,
): Promise<string> {
  const contentLength = Number(request.headers['content-length'] ?? 0);
  if (contentLength > maxBytes) throw bodyTooLargeError(maxBytes);
  // Reserve the whole body up front. Otherwise many partial bodies could exhaust the budget, and none could finish.
  if (contentLength > 0) budget.grow(contentLength);
  // Fast path: most bodies arrive with their headers and are already buffered.
  const isBuffered =
    contentLength > 0 && request.complete && request.readableLength === contentLength;
  if (isBuffered && !request.destroyed) return decodeUtf8([request.read() as Buffer]);
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    let hasEnded = false;
    const fail = (error: unknown): void =>
      reject(
        error instanceof Error
          ? error
          : new Error('cannot buffer the request body', { cause: error }),
      );
    const onData = (chunk: Buffer): void => {
      bytes += chunk.length;
      try {
        if (bytes > maxBytes) throw bodyTooLargeError(maxBytes);
        if (bytes > contentLength) budget.grow(Math.min(chunk.length, bytes - contentLength));
        chunks.push(chunk);
      } catch (error) {
        chunks.length = 0;
        request.off('data', onData);
        request.pause(); // keep the connection open for the error response
        fail(error);
      }
    };
    request.on('data', onData);
    request.on('error', reject);
    request.on('close', () => {
      // Every request emits `close`, and errors are expensive to create.
      if (!hasEnded)
        reject(new Error('the connection closed before the request body was complete'));
    });
    request.on('end', () => {
      hasEnded = true;
      try {
        resolve(decodeUtf8(chunks));
      } catch (error) {
        fail(error);
      }
    });
  });
}

/** Like `readBody`, for the body of a Fetch request. */
export async function readChunks(
  body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  maxBytes: number,
  budget: ByteBudget,
): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.byteLength;
    if (bytes > maxBytes) throw bodyTooLargeError(maxBytes);
    budget.grow(chunk.byteLength);
    chunks.push(chunk);
  }
  return decodeUtf8([Buffer.concat(chunks)]);
}

const decoder = new TextDecoder('utf-8', { fatal: true });

function decodeUtf8(chunks: readonly Buffer[]): string {
  const bytes = (chunks.length === 1 ? chunks[0] : undefined) ?? Buffer.concat(chunks);
  // Fast path: most bodies are ASCII, which decodes identically as Latin-1.
  if (isAscii(bytes)) return bytes.toString('latin1');
  try {
    return decoder.decode(bytes);
  } catch {
    throw new HttpError(400, 'Request body is not valid UTF-8.');
  }
}

function bodyTooLargeError(maxBytes: number): HttpError {
  const message = `Request body is too large (limit ${maxBytes} bytes). Send a smaller request, or raise the gateway setting "limits.bodyBytes".`;
  return new HttpError(413, message);
}

/** Limits on discarding the rest of a rejected request before closing its connection. */
const lingerLimits = { maxBytes: 64 * 1_048_576, idleMs: 5_000 } as const;

/** Discards the rest of a rejected request. Resolves when it has ended, or when it exceeds `lingerLimits`. */
export function discardBody(request: IncomingMessage): Promise<void> {
  if (request.complete || request.destroyed) return Promise.resolve();
  return new Promise((resolve) => {
    let bytes = 0;
    const end = (): void => {
      request.off('data', discard);
      resolve();
    };
    const discard = (chunk: Buffer): void => {
      bytes += chunk.length;
      if (bytes > lingerLimits.maxBytes) end();
    };
    request.on('data', discard).once('end', end).once('close', end);
    request.socket.setTimeout(lingerLimits.idleMs); // Node destroys the socket on timeout
    request.resume();
  });
}

export function toStoreError(error: HttpError): StoreError {
  return new StoreError('BAD_USER_INPUT', error.message);
}
