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

export const tracingSchema = z
  .strictObject({
    url: z
      .string()
      .refine(isHttpUrl, 'must be an http:// or https:// URL')
      .optional()
      .describe(
        'An OTLP/HTTP endpoint, such as `http://collector:4318/v1/traces`. If unset, tracing is off.',
      ),
    headers: z
      .record(z.string(), z.string())
      .default({})
      .describe('HTTP headers to send to the endpoint.'),
    serviceName: z
      .string()
      .min(1)
      .default('quorate')
      .describe('The `service.name` resource attribute.'),
    resourceAttributes: z
      .record(z.string(), z.string())
      .default({})
      .describe('Attributes of this gateway, such as `deployment.environment.name`.'),
    sampler: z
      .enum(samplerNames)
      .default('parentbased_traceidratio')
      .describe('A `parentbased_` sampler follows the decision in an incoming `traceparent`.'),
    sampleRatio: z
      .number()
      .min(0)
      .max(1)
      .default(1)
      .describe('The fraction of traces that a `traceidratio` sampler keeps.'),
    batch: z
      .strictObject({
        delayMs: atLeast(0).default(5_000).describe('Delay between exports.'),
        timeoutMs: atLeast(1).default(30_000).describe('Timeout of one export.'),
        maxQueuedSpans: atLeast(1)
          .default(2_048)
          .describe('Maximum number of queued spans. Further spans are dropped.'),
        maxSpans: atLeast(1).default(512).describe('Maximum number of spans in one export.'),
      })
      .readonly()
      .prefault({}),
  })
  .readonly();

function isHttpUrl(text: string): boolean {
  return URL.canParse(text) && ['http:', 'https:'].includes(new URL(text).protocol);
}
