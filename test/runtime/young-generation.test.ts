import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';

/** Returns the expression's value in a process that is told it has `memoryMb`. V8 still sees the real memory. */
function evaluate(expression, NODE_OPTIONS, memoryMb) {
  const script = `
    if (${memoryMb}) require('node:os').totalmem = process.constrainedMemory = () => ${memoryMb} * 2 ** 20;
    import('${new URL('../../src/base/runtime/heap.ts', import.meta.url).href}').then((heap) => {
      heap.restartIfYoungGenerationIsTiny();
      console.log(JSON.stringify(${expression}));
    });`;
  const options = { encoding: 'utf8', timeout: 60_000, env: { NODE_OPTIONS } };
  return JSON.parse(execFileSync(process.execPath, ['--eval', script], options));
}

test('a larger young generation does not raise the heap limit', () => {
  const flags = ['--max-semi-space-size=16', '--max-semi-space-size=100', ''];
  expect(new Set(flags.map((flag) => evaluate('heap.heapLimitBytes()', flag))).size).toBe(1);
}, 60_000);

test.each([
  [512, '', process.platform === 'linux' ? [[16], []] : [[], [16, 16, 16]]],
  [4_096, '', [[], [64, 32, 16]]],
  [512, '--max-semi-space-size=8', [[], []]],
])(
  'with %d MiB and options "%s", a process and 1, 2 or 4 workers get the semi-spaces %j',
  (memoryMb, options, sizes) => {
    const expression =
      '[process.execArgv.slice(0, -2), [1, 2, 4].flatMap(heap.youngGenerationFlags)]';
    const flags = sizes.map((list) => list.map((size) => `--max-semi-space-size=${size}`));
    expect(evaluate(expression, options, memoryMb)).toEqual(flags);
  },
  60_000,
);
