import { setTimeout } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const maxCollections = 50;

/**
 * Collects garbage until the target of `ref` is freed, and reports whether it was. One collection is not enough,
 * because V8 holds a closure and its variables for as long as a background thread optimizes it.
 */
export async function isCollected(ref: WeakRef<object>): Promise<boolean> {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc');
  for (let count = 0; count < maxCollections; count++) {
    // A weak reference also holds its target until the next turn of the event loop.
    await setTimeout(count * 5);
    collectGarbage();
    if (ref.deref() === undefined) return true;
  }
  return false;
}
