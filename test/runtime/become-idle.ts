import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { processHeap } from '../../src/base/runtime/heap.ts';

/** Allocates garbage and prints the resident memory before and after a collection. */
const megabytes = (): number => Math.round(process.memoryUsage.rss() / 1_048_576);
const heap = processHeap();
const held = { objects: Array.from({ length: 2_000_000 }, (_, nth) => ({ text: [`${nth}`] })) };
held.objects = [];
const before = megabytes();
if (process.argv[2] === 'ordinary') {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc(); gc()');
} else heap.collect();
await systemClock.sleep(200);
process.stdout.write(`${before} MB, then ${megabytes()} MB\n`);
