import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { send } from './harness/fill.ts';
import { withProduct } from './harness/product.ts';

/**
 * Takes backups while clients write. It reports how long each paused writes, and the slowest write that overlapped its
 * moment.
 */
const [keys = 10_000, rounds = 5] = process.argv.slice(2).map(Number);
const clients = 8;
const main = new URL('../src/main.ts', import.meta.url).pathname;

await withProduct({ keys }, async (origin, directory) => {
  const [file, config] = [join(directory, 'bench.backup'), join(directory, 'quorate.json')];
  const command = [main, 'backup', file, '--config', config, '--json'];
  for (let round = 1; round <= rounds; round += 1) {
    const writes: { startMs: number; endMs: number }[] = [];
    let isOver = false;
    const write = async (_: unknown, client: number): Promise<void> => {
      const query = `mutation { put(keyspace: "newest", key: "busy-${client}", value: 1) { writeId } }`;
      while (!isOver) {
        const startMs = Date.now();
        await send(origin, 0, { query });
        writes.push({ startMs, endMs: Date.now() });
      }
    };
    const writing = Promise.all(Array.from({ length: clients }, write));
    const { stdout } = await promisify(execFile)(process.execPath, command).finally(
      () => (isOver = true),
    );
    await writing;
    const { moment } = JSON.parse(stdout) as {
      moment: { at: string; pausedMs: number } | { reason: string };
    };
    if ('reason' in moment) throw new Error(`The backup is not one moment: ${moment.reason}.`);
    const atMs = Date.parse(moment.at);
    const overlapping = writes.filter(
      ({ startMs, endMs }) => startMs <= atMs + moment.pausedMs && endMs >= atMs,
    );
    const slowestMs = Math.max(...overlapping.map(({ startMs, endMs }) => endMs - startMs));
    console.log(
      `backup ${round}: paused for ${moment.pausedMs} ms (aim: under 250), slowest write ${slowestMs} ms`,
    );
  }
});
