import { z } from 'zod';

/** The built-in samplers of OpenTelemetry, by their names in `OTEL_TRACES_SAMPLER`. */
export const samplerNames = [
  'always_on',
  'always_off',
  'traceidratio',
  'parentbased_always_on',
  'parentbased_always_off',
  'parentbased_traceidratio',
] as const;

const atLeast = (min: number) => z.int32().min(min);

/** Where spans go: the block `tracing` of the configuration. */
export const tracingSchema = z
  .strictObject({
    /** An OTLP receiver over HTTP, such as http://collector:4318/v1/traces. Left out: no tracing. */
    url: z.string().refine(isHttpUrl, 'must be an http:// or https:// URL').optional(),
    headers: z.record(z.string(), z.string()).default({}),
    serviceName: z.string().min(1).default('quorate'),
    /** Attributes that describe this gateway, such as `deployment.environment.name`. */
    resourceAttributes: z.record(z.string(), z.string()).default({}),
    /** A `parentbased_` sampler follows the decision in the caller's `traceparent`. */
    sampler: z.enum(samplerNames).default('parentbased_traceidratio'),
    /** The fraction of traces that a `traceidratio` sampler keeps. */
    sampleRatio: z.number().min(0).max(1).default(1),
    /** Options of OpenTelemetry's batch span processor. */
    batch: z
      .strictObject({
        delayMs: atLeast(0).default(5_000),
        timeoutMs: atLeast(1).default(30_000),
        maxQueuedSpans: atLeast(1).default(2_048),
        maxSpans: atLeast(1).default(512),
      })
      .readonly()
      .prefault({}),
  })
  .readonly();

function isHttpUrl(text: string): boolean {
  return URL.canParse(text) && ['http:', 'https:'].includes(new URL(text).protocol);
}
