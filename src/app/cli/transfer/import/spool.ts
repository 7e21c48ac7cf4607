import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Returns the bytes of one block. */
export type Block = () => Buffer;

const defaultMemoryBytes = 16 * 1_048_576;

/** Stores blocks for a later pass: the first ones in memory, and the rest in a temporary file. */
export class Spool {
  #memoryLeft: number;
  #fd: number | undefined;
  #fileBytes = 0;

  constructor(memoryBytes = defaultMemoryBytes) {
    this.#memoryLeft = memoryBytes;
  }

  append(bytes: Buffer): Block {
    this.#memoryLeft -= bytes.length;
    return this.#memoryLeft >= 0 ? keep(bytes) : this.#write(bytes);
  }

  close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }

  #write(bytes: Buffer): Block {
    try {
      this.#fd ??= openUnnamedFile();
      writeFileSync(this.#fd, bytes);
    } catch (error) {
      throw new Error(
        `Cannot write a temporary file in ${tmpdir()}: ${(error as Error).message}. Set TMPDIR to a writable directory with free space.`,
        { cause: error },
      );
    }
    this.#fileBytes += bytes.length;
    return readLater(this.#fd, this.#fileBytes - bytes.length, bytes.length);
  }
}

function keep(bytes: Buffer): Block {
  return () => bytes;
}

/** A separate function, so that the closure cannot retain the bytes that were written. */
function readLater(fd: number, position: number, length: number): Block {
  return () => {
    const bytes = Buffer.allocUnsafe(length);
    if (readSync(fd, bytes, 0, length, position) === length) return bytes;
    throw new Error('A temporary file is shorter than what was written to it.');
  };
}

/** Deletes the file as soon as it is open, so that even a killed import leaves no data behind. */
function openUnnamedFile(): number {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-import-'));
  try {
    return openSync(join(directory, 'spool'), 'wx+', 0o600);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
