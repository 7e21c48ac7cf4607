import { createReadStream, statSync } from 'node:fs';
import { UsageError } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import { checkInputFile } from '../../file-paths.ts';
import type { Block, Spool } from './spool.ts';

/** Returns the bytes of the input. The first read must reach the end before another starts. */
export type Source = () => AsyncIterable<Uint8Array>;

/** Opens an input for several passes. A pipe can be read only once, so the first pass copies it to the spool. */
export function openSource(file: string, { streams }: CliContext, spool: Spool): Source {
  if (file === '-') {
    if (!streams || streams.isInputTty)
      throw new UsageError('Missing FILE. Pass a file, or pipe data to standard input.');
    return spooled(() => streams.input, spool);
  }
  const stats = checkInputFile(file);
  const read = (): AsyncIterable<Buffer> => createReadStream(file, { highWaterMark: 262_144 });
  // On macOS, opening /dev/stdin again continues at the same position, even if it is a file.
  if (!stats.isFile() || /^\/dev\/(stdin$|fd\/)/.test(file)) return spooled(read, spool);
  return async function* () {
    for await (const chunk of read()) {
      const { size, mtimeMs } = statSync(file);
      if (size !== stats.size || mtimeMs !== stats.mtimeMs)
        throw new Error(`${file} changed during the import. Import it again when it is complete.`);
      yield chunk;
    }
  };
}

function spooled(read: () => AsyncIterable<Buffer>, spool: Spool): Source {
  let blocks: Block[] | undefined;
  return async function* () {
    if (blocks) {
      for (const block of blocks) yield block();
      return;
    }
    blocks = [];
    // A slow writer delivers single lines, and each block costs memory.
    let [chunks, bytes] = [new Array<Buffer>(), 0];
    for await (const chunk of read()) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes >= 262_144) {
        blocks.push(spool.append(Buffer.concat(chunks)));
        [chunks, bytes] = [[], 0];
      }
      yield chunk;
    }
    blocks.push(spool.append(Buffer.concat(chunks)));
  };
}
