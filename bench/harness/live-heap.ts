import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

// Only a new context sees the flag, so Node does not have to be started with it.
setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** Returns the size of this process's heap after a garbage collection. */
export function liveHeapBytes(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}
