import { StoreError, withoutStack } from '../../base/errors.ts';
import { ReadMeter, type ReadMemory } from '../../replication/replica/read-meter.ts';
import { toStore } from '../../data/service/store-layer.ts';
import type { Call, Store } from '../../data/service/store.ts';
import type { Admission } from './admission.ts';
import { memoryPerByte, overloadedError, ResponseMeter } from './gateway-budget.ts';

/** Runs a request, and charges the cells that it reads from the replicas to its caller. */
export function withReadMeter<Result>(
  admission: Admission,
  { caller, responseSize, footprint }: Pick<Call, 'caller' | 'responseSize' | 'footprint'>,
  request: () => Promise<Result>,
): Promise<Result> {
  const open = (): ReadMemory => {
    const { budget } = admission;
    const holder = admission.holderOf(caller);
    const workspace = budget.openWorkspace(holder, footprint, Infinity);
    let [needed, spare] = [0, 0];
    const limit = budget.maxWorkBytes * memoryPerByte;
    return {
      maxBytes: limit,
      checkLimit(bytes) {
        if (responseSize instanceof ResponseMeter) responseSize.checkRoomFor(bytes);
        if (bytes > limit) throw tooLargeError(limit);
      },
      hold(neededBytes, spareBytes) {
        workspace.resize(neededBytes - needed);
        if (neededBytes > needed)
          budget.queue.addLargeValues(admission.of(caller.tenant), neededBytes - needed);
        needed = neededBytes;
        const charge = Math.ceil(spareBytes / memoryPerByte);
        budget.holdSpare(holder, charge - spare);
        spare = charge;
      },
      congestion: () => (budget.queue.isCongested ? overloadedError() : undefined),
    };
  };
  return new ReadMeter(caller.tenant, open).run(request);
}

/** It states no size, because a user may not be allowed to read the keys. */
function tooLargeError(limit: number): StoreError {
  const message = `The stored values that the request reads need too much memory (limit ${limit} bytes). Read or change fewer keys at a time.`;
  return withoutStack(() => new StoreError('LIMIT_EXCEEDED', message, { limit, retryable: false }));
}

/** Wraps a store so that each request is charged for its reads, whether or not it returns their values. */
export function meterReads(store: Store, admission: Admission): Store {
  const metered =
    <R, Result>(send: (call: Call, request: R) => Promise<Result>) =>
    (call: Call, request: R): Promise<Result> =>
      withReadMeter(admission, call, () => send(call, request));
  return toStore({
    ...store,
    read: metered(store.read),
    scan: metered(store.scan),
    write: metered(store.write),
    resolve: metered(store.resolve),
  });
}
