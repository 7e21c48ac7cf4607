import { noTracing, type Tracing } from '../../../base/runtime/tracing.ts';

/**
 * Wraps a replica call in a database client span, if a trace is active. The span names the call instead of the
 * statement, because one statement serves many calls.
 *
 * Source: OpenTelemetry, "Semantic conventions for database client spans".
 */
export function tracedCall<T>(
  tracing: Tracing = noTracing,
  target: { readonly replica: { id: string; zone: string | undefined }; readonly call: string },
  send: () => Promise<T>,
): Promise<T> {
  if (!tracing.isOn) return send();
  const { replica, call } = target;
  const summary = `replica ${call}`;
  const attributes = {
    'db.system.name': 'postgresql',
    'db.operation.name': call,
    'db.query.summary': summary,
    'quorate.replica': replica.id,
    'quorate.zone': replica.zone,
  };
  return tracing.span(summary, attributes, async (span) => {
    const result = await send();
    span.set({ 'quorate.outcome': 'OK' });
    return result;
  });
}
