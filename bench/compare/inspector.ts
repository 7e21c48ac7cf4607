import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';

/** Memory use of a process after garbage collection. */
export interface MemoryUsage {
  readonly heapKb: number;
  readonly residentKb: number;
}

/** Returns a currently free port for a process's inspector. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  server.close();
  return port;
}

/**
 * Forces garbage collection in a Node.js process and returns its memory use. The process must have been started with
 * `--inspect-port`.
 */
export async function measureMemory(pid: number, port: number): Promise<MemoryUsage> {
  process.kill(pid, 'SIGUSR1');
  const socket = new WebSocket(await inspectorAt(port));
  await once(socket, 'open');
  await send(socket, 'HeapProfiler.enable');
  for (let time = 0; time < 2; time += 1) await send(socket, 'HeapProfiler.collectGarbage');
  const used = await send(socket, 'Runtime.getHeapUsage');
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  socket.terminate();
  return {
    heapKb: Number(used.usedSize) / 1_024,
    residentKb: Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1] ?? 0),
  };
}

async function inspectorAt(port: number): Promise<string> {
  for (let attempt = 0; attempt < 100; attempt += 1) {
    try {
      const response = await fetch(`http://127.0.0.1:${port}/json`);
      const [target] = (await response.json()) as { webSocketDebuggerUrl: string }[];
      if (target) return target.webSocketDebuggerUrl;
    } catch {
      // The inspector has not started yet.
    }
    await sleep(100);
  }
  throw new Error(`the inspector does not listen at port ${port}`);
}

async function send(socket: WebSocket, method: string): Promise<{ usedSize?: number }> {
  socket.send(JSON.stringify({ id: 1, method }));
  for (;;) {
    const [data] = (await once(socket, 'message')) as [Buffer];
    const message = JSON.parse(data.toString()) as { id?: number; result?: { usedSize?: number } };
    if (message.id === 1) return message.result ?? {};
  }
}
