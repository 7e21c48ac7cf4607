import { giveBackWhenIdle } from '../../src/runtime/heap.ts';
import { systemClock } from '../../src/runtime/clock.ts';

/** Fills its memory with what it does not keep, and says how large its heap is before and after a rest. */
const megabytes = (): number => Math.round(process.memoryUsage().heapTotal / 1_048_576);
const looks: (() => void)[] = [];
giveBackWhenIdle(
  { ...systemClock, after: (_, look) => (looks.push(look), () => undefined) },
  { afterMs: 5_000 },
);
fill();
const before = megabytes();
looks.pop()?.(); // the time until now was no rest
// V8 judges by the last five seconds how much is allocated: little, in a gateway at rest, but not nothing.
for (let rest = 1; rest <= 2; rest += 1) {
  for (let tick = 0; tick < 100; tick += 1) {
    await systemClock.sleep(50);
    JSON.stringify({ at: [tick, `${rest}`] });
  }
  looks.pop()?.();
}
process.stdout.write(`${before} MB, then ${megabytes()} MB\n`);

function fill(): void {
  let kept: object[] = [];
  for (let nth = 0; nth < 2_000_000; nth += 1) {
    kept.push({ nth, text: [`${nth}`] });
    if (kept.length > 400_000) kept = kept.slice(200_000);
  }
}
