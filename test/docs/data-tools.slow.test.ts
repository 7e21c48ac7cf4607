import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { runAt } from '../support/command.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { openOverMemory } from '../support/over-memory.ts';

const guide = readFileSync(new URL('../../docs/guides/command-line.md', import.meta.url), 'utf8');
// The examples before this section need a schema file. `examples.slow.test.ts` runs those.
const page = guide.slice(guide.indexOf('## Keys and values'));

/** The commands in the page's console blocks, with their documented output. */
const examples = [...page.matchAll(/^```console\n([^]*?)^```$/gm)]
  .flatMap(([, console = '']) => console.split(/^\$ quorate /m).slice(1))
  .map((example) => {
    const [line = '', ...printed] = example.trimEnd().split('\n');
    return { line, printed: printed.join('\n') };
  });

/** The commands in the page's hidden blocks, which create the data for the examples. */
const setup = [...page.matchAll(/^<!-- test: hidden\n([^]*?)^-->$/gm)].flatMap(([, block = '']) =>
  [...block.matchAll(/^quorate (.*)$/gm)].map(([, line = '']) => line),
);

let assembled: AssembledStore;
let edge: MemoryEdge;
beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  edge = await startMemoryEdge({ store: assembled.store });
  await send(edge, 'mutation { createKeyspace(input: { name: "demo" }) { id } }');
  for (const line of setup) await runAt(edge, splitArgs(line));
});
afterAll(async () => {
  await edge.close();
  await assembled.close();
});

/** Splits a command line as a shell does. */
function splitArgs(line: string): readonly string[] {
  const { stdout } = spawnSync('bash', ['-c', `printf '%s\\0' ${line}`], { encoding: 'utf8' });
  return stdout.split('\0').slice(0, -1);
}

/** Normalizes numbers, which differ between runs, and spacing. */
function normalize(text: string): string {
  return text.replaceAll(/\d+/g, '0').replaceAll(/ +/g, ' ').trimEnd();
}

function matches(printed: string, documented: string): boolean {
  const parts = normalize(documented).split(/ ?… ?/);
  const pattern = parts.map((part) => RegExp.escape(part)).join('[^]*');
  return new RegExp(`^${pattern}$`).test(normalize(printed));
}

test('every example prints its documented output', async () => {
  expect(examples.length).toBeGreaterThan(10);
  for (const { line, printed } of examples) {
    const { out, err } = await runAt(edge, splitArgs(line), { columns: 80 });
    if (!matches(out + err, printed)) expect(`${line}\n${out}${err}`).toBe(`${line}\n${printed}\n`);
  }
});

test('control: different output does not match', () => {
  expect(matches('1 key, 12 ms\n', '2 key, 4 ms')).toBe(true);
  expect(matches('a  [1]   2026 UTC', 'a … UTC')).toBe(true);
  expect(matches('1 keys', '1 key')).toBe(false);
});
