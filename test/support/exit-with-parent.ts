import type { Socket } from 'node:net';
import { isMainThread } from 'node:worker_threads';

// Preloaded into a detached program. Its stdin closes when the parent exits, for whatever reason.
if (isMainThread) {
  process.stdin.once('end', () => process.exit(1)).resume();
  (process.stdin as Socket).unref();
}
