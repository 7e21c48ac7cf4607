import type { Clock } from './clock.ts';

const sliceMs = 20;

/** Like `items.map`, but lets other requests run whenever it has held the event loop for a while. */
export function mapInSlices<Item, Result>(
  clock: Clock,
  items: readonly Item[],
  transform: (item: Item) => Result,
  done: Result[] = [],
): Result[] | Promise<Result[]> {
  const untilMs = clock.monotonicMs() + sliceMs;
  for (const item of items.slice(done.length)) {
    if (clock.monotonicMs() > untilMs)
      return clock.sleep(1).then(() => mapInSlices(clock, items, transform, done));
    done.push(transform(item));
  }
  return done;
}
