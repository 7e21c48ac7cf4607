// Measures the overhead of tracing hooks on an untraced request: `npm run bench:tracing`.
//
// It passes each hook as often as a QUORUM put does: 1 request, 1 field, 1 coordinator operation and 3 replica calls.
import { traced } from '../src/replication/coordinator/traced.ts';
import { tracedCall } from '../src/replication/replica/guard/traced-call.ts';
import { noTracing } from '../src/base/runtime/tracing.ts';

const rounds = 2_000_000;
const receipt = {
  replicationFactor: 3,
  required: 2,
  answered: 3,
  stale: 0,
  repaired: 0,
  hinted: 0,
  replicas: [],
  epoch: 1,
  elapsedMs: 1,
};
const result = Promise.resolve({ receipt });
const work = (): Promise<{ receipt: typeof receipt }> => result;
const plan = { need: 2, writeBack: false, startMs: 0, deadlineMs: 1 };
const replica = { id: 'r1', zone: undefined };

function plain(): void {
  for (let call = 0; call < 6; call++) void work();
}

function through(): void {
  void (noTracing.isOn ? undefined : work());
  void (noTracing.isOn ? undefined : work());
  void traced({ tracing: noTracing }, { name: 'write', plan }, work);
  for (let call = 0; call < 3; call++) void tracedCall(noTracing, { replica, call: 'swap' }, work);
}

function nsOf(item: () => void): number {
  const startedMs = performance.now();
  for (let round = 0; round < rounds; round++) item();
  return ((performance.now() - startedMs) * 1e6) / rounds;
}

for (const item of [plain, through]) nsOf(item); // JIT warm-up
const [without, with_] = [nsOf(plain), nsOf(through)];
process.stdout.write(
  `without hooks ${without.toFixed(0)} ns, with hooks ${with_.toFixed(0)} ns: ${(with_ - without).toFixed(0)} ns per request\n`,
);
