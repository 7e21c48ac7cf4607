import { AsyncLocalStorage } from 'node:async_hooks';
import {
  defaultTextMapGetter,
  diag,
  DiagLogLevel,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
  type Context,
  type Span as OtelSpan,
  type Tracer,
} from '@opentelemetry/api';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { resourceFromAttributes } from '@opentelemetry/resources';
import {
  AlwaysOffSampler,
  AlwaysOnSampler,
  BatchSpanProcessor,
  ParentBasedSampler,
  TraceIdRatioBasedSampler,
  TracerProvider,
  type Sampler,
} from '@opentelemetry/sdk-trace';
import type { Config } from '../../base/config/config.ts';
import { systemClock } from '../../base/runtime/clock.ts';
import { FailureLog } from '../../base/runtime/failure-log.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { RemoteTrace, Span, Tracing } from '../../base/runtime/tracing.ts';
import { loggingExporter } from './logging-exporter.ts';

export interface OpenedTracing {
  readonly tracing: Tracing;
  /** Flushes the buffered spans. */
  close(): Promise<void>;
}

/** Exports spans in batches over OTLP/HTTP. This module is loaded only if tracing is configured. */
export function openTelemetry(
  settings: Config['tracing'] & { readonly url: string },
  log: Log,
): OpenedTracing {
  const { url, headers, serviceName, resourceAttributes, batch } = settings;
  const failures = new FailureLog({ clock: systemClock, log });
  const processor = new BatchSpanProcessor({
    exporter: loggingExporter(new OTLPTraceExporter({ url, headers }), failures),
    scheduledDelayMillis: batch.delayMs,
    exportTimeoutMillis: batch.timeoutMs,
    maxQueueSize: batch.maxQueuedSpans,
    maxExportBatchSize: Math.min(batch.maxSpans, batch.maxQueuedSpans),
  });
  const provider = new TracerProvider({
    resource: resourceFromAttributes({ ...resourceAttributes, 'service.name': serviceName }),
    sampler: createSampler(settings),
    spanProcessors: [processor],
  });
  return {
    tracing: createTracing(provider.getTracer('quorate')),
    close: () => provider.shutdown().catch(() => undefined),
  };
}

function createSampler({ sampler, sampleRatio }: Config['tracing']): Sampler {
  let root: Sampler = new TraceIdRatioBasedSampler(sampleRatio);
  if (sampler.endsWith('always_on')) root = new AlwaysOnSampler();
  if (sampler.endsWith('always_off')) root = new AlwaysOffSampler();
  return sampler.startsWith('parentbased_') ? new ParentBasedSampler({ root }) : root;
}

/** The SDK reports a full queue, rejected spans and unreadable certificates only through the process-wide `diag`. */
export function forwardSdkWarnings(log: Log): void {
  const warnings = new FailureLog({ clock: systemClock, log });
  const warn = (...args: unknown[]): void => {
    const reason = args.filter((part) => typeof part === 'string').join(' ');
    warnings.failed({ reason: reason.slice(0, 500) }, 'the OpenTelemetry SDK reported a problem');
  };
  const ignore = (): void => undefined;
  diag.setLogger(
    { error: warn, warn, info: ignore, debug: ignore, verbose: ignore },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );
}

export function createTracing(tracer: Tracer): Tracing {
  const current = new AsyncLocalStorage<Context>();

  async function run<T>(
    span: OtelSpan,
    context: Context,
    work: (span: Span) => Promise<T>,
  ): Promise<T> {
    try {
      return await current.run(context, () => work(wrapSpan(span)));
    } catch (error) {
      wrapSpan(span).fail(errorCodeOf(error));
      throw error;
    } finally {
      span.end();
    }
  }

  return {
    isOn: true,
    request({ name, from }, work) {
      const parent = from === undefined ? ROOT_CONTEXT : extractContext(from);
      const span = tracer.startSpan(name, { kind: SpanKind.SERVER }, parent);
      return run(span, trace.setSpan(parent, span), work);
    },
    span(name, attributes, work) {
      const parent = current.getStore();
      if (parent === undefined) return work(noopSpan);
      // Database calls are the only spans that leave the process.
      const kind = 'db.system.name' in attributes ? SpanKind.CLIENT : SpanKind.INTERNAL;
      const span = tracer.startSpan(name, { kind, attributes: { ...attributes } }, parent);
      return run(span, trace.setSpan(parent, span), work);
    },
  };
}

const noopSpan: Span = { set: () => undefined, fail: () => undefined };
const propagator = new W3CTraceContextPropagator();

function extractContext(remote: RemoteTrace): Context {
  return propagator.extract(ROOT_CONTEXT, { ...remote }, defaultTextMapGetter);
}

function wrapSpan(span: OtelSpan): Span {
  return {
    set: (attributes) => void span.setAttributes({ ...attributes }),
    fail(code) {
      span.setAttributes({ 'quorate.outcome': code, 'error.type': code });
      span.setStatus({ code: SpanStatusCode.ERROR });
    },
  };
}

function errorCodeOf(error: unknown): string {
  if (!(error instanceof Error)) return 'unknown';
  const { code, fault } = error as { code?: unknown; fault?: unknown };
  if (typeof code === 'string') return code;
  return typeof fault === 'string' ? fault : error.name;
}
