import { randomId } from '../random-id.ts';
import type { EntryKey } from './documents.ts';
import type { KeyStore } from './key-store.ts';
import { documentOf, type WriteRequest, type WriteResponse } from './mutations.ts';
import { isFromOlderGateway, olderVariables } from './older-gateway.ts';
import type { Transport } from '../sync/transport.ts';

/** Sends a write without queuing it in the outbox, and applies the response to the store. */
export async function writeDirectly(
  { transport, keys }: { readonly transport: Transport; readonly keys: KeyStore },
  entryKey: EntryKey,
  { mutation, variables: args }: WriteRequest,
  context?: object,
): Promise<WriteResponse['written']> {
  const send = (variables: WriteRequest['variables']) =>
    transport.request(documentOf({ mutation, variables }), variables, context);
  const variables = { ...entryKey, ...args, idempotencyKey: randomId() };
  const startedAt = keys.tick();
  const { written } = await send(variables).catch((error: unknown) => {
    if (!isFromOlderGateway(error)) throw error;
    return send(olderVariables(variables, keys.get(entryKey).confirmed?.current));
  });
  if (!keys.hasGapSince(entryKey.keyspace, startedAt))
    keys.acceptWritten(entryKey.keyspace, written.entry, startedAt);
  // The write has succeeded. If this read fails, the key's feed corrects the view.
  await keys.verifyIfHidden(entryKey.keyspace, written.entry).catch(() => undefined);
  return written;
}
