/** Runs inside the gateway. On SIGUSR2, it prints the longest tick and the largest heap since the last signal. */
import { getHeapStatistics } from 'node:v8';

/** Other processes on the machine change CPU time less than they change elapsed time. */
function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

let [lastMs, tickMs, heapBytes, reports] = [cpuMs(), 0, 0, 0];

setInterval(() => {
  tickMs = Math.max(tickMs, cpuMs() - lastMs);
  heapBytes = Math.max(heapBytes, getHeapStatistics().used_heap_size);
  lastMs = cpuMs();
}, 10).unref();

process.on('SIGUSR2', () => {
  reports += 1;
  console.log(`report ${reports}: ${Math.round(tickMs)} ms, ${Math.round(heapBytes / 2 ** 20)} MB`);
  [tickMs, heapBytes] = [0, 0];
});
