import { ReadMeter, type ReadMemory } from '../replica/read-meter.ts';
import { toStore } from '../service/store-layer.ts';
import type { Call, Store } from '../service/store.ts';
import type { Admission } from './admission.ts';
import { ResponseMeter } from './gateway-budget.ts';

/** Runs a request, and charges the cells that it reads from the replicas to its caller. */
export function withReadMeter<Result>(
  admission: Admission,
  { caller, options: { responseSize } }: Call,
  request: () => Promise<Result>,
): Promise<Result> {
  const open = (): ReadMemory => {
    const workspace = admission.budget.openWorkspace(admission.holderOf(caller));
    let total = 0;
    const resize = (bytes: number): boolean => {
      if (bytes > 0 && responseSize instanceof ResponseMeter)
        responseSize.checkRoomFor(total + bytes);
      const fits = workspace.resize(bytes);
      if (fits) total += bytes;
      return fits;
    };
    return { maxBytes: workspace.maxBytes, resize };
  };
  return new ReadMeter(caller.tenant, open).run(request);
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
