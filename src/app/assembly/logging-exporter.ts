import { ExportResultCode } from '@opentelemetry/core';
import type { SpanExporter } from '@opentelemetry/sdk-trace';
import type { FailureLog } from '../../base/runtime/failure-log.ts';

/** Wraps an exporter so that failed exports are logged. The SDK drops such spans silently. */
export function loggingExporter(inner: SpanExporter, failures: FailureLog): SpanExporter {
  return {
    export(spans, done) {
      inner.export(spans, (result) => {
        if (result.code === ExportResultCode.SUCCESS)
          failures.recovered('exporting spans to the trace collector succeeded again');
        else
          failures.failed(
            { reason: describeError(result.error), droppedSpans: spans.length },
            'cannot export spans to the trace collector',
          );
        // The batch processor does not retry. Passing on the failure would only log it a second time.
        done({ code: ExportResultCode.SUCCESS });
      });
    },
    shutdown: () => inner.shutdown(),
  };
}

/** Describes an export error, whose `code` is an HTTP status or a network error such as ECONNREFUSED. */
function describeError(error: (Error & { code?: unknown }) | undefined): string {
  const { code, message = 'unknown error' } = error ?? {};
  if (typeof code === 'string') return `connection failed (${code})`;
  if (typeof code !== 'number') return message;
  const isDenied = code === 401 || code === 403;
  const advice = isDenied ? '; check tracing.headers or OTEL_EXPORTER_OTLP_HEADERS' : '';
  return `HTTP ${code} ${message}${advice}`;
}
