import { isRecord, type Environment } from './yaml.ts';
import { samplerNames } from './tracing.ts';

/** The `tracing` block with the environment applied, and a warning for each ignored variable. */
interface TracingOverrides {
  readonly tracing: unknown;
  readonly warnings: readonly string[];
}

interface EnvironmentReader {
  /** Returns the trimmed value; an empty variable counts as unset. */
  get(name: string): string | undefined;
  ignore(name: string, reason: string): void;
}

const defaultUrl = 'http://localhost:4318/v1/traces';

/**
 * Applies the `OTEL_*` variables to the unvalidated `tracing` block. An invalid value is ignored with a warning. The
 * exporter itself reads the variables for headers, timeout, compression and certificates.
 *
 * Source: OpenTelemetry, "Environment Variable Specification".
 */
export function applyOtelEnvironment(block: unknown, env: Environment): TracingOverrides {
  const configured = block ?? {};
  if (!isRecord(configured)) return { tracing: block, warnings: [] };
  const warnings: string[] = [];
  const reader: EnvironmentReader = {
    get: (name) => env[name]?.trim() || undefined,
    ignore: (name, reason) => void warnings.push(`${name} is ignored: ${reason}`),
  };
  const attributes = resourceAttributes(reader);
  const serviceName = reader.get('OTEL_SERVICE_NAME') ?? attributes['service.name'];
  const tracing = {
    ...configured,
    url: readExporterUrl(configured['url'], reader),
    ...(serviceName ? { serviceName } : {}),
    resourceAttributes: mergeBlock(configured['resourceAttributes'], attributes),
    ...readSampling(reader),
    batch: mergeBlock(configured['batch'], readBatchOptions(reader)),
  };
  if (tracing.url !== undefined) warnAboutUnsupported(reader, env);
  return { tracing, warnings };
}

/** Leaves a value of the wrong type in place, so that validation reports it. */
function mergeBlock(block: unknown, overrides: object): unknown {
  const configured = block ?? {};
  return isRecord(configured) ? { ...configured, ...overrides } : block;
}

function readExporterUrl(configured: unknown, reader: EnvironmentReader): unknown {
  const disabled = reader.get('OTEL_SDK_DISABLED')?.toLowerCase() ?? 'false';
  if (disabled === 'true') return undefined;
  if (disabled !== 'false') reader.ignore('OTEL_SDK_DISABLED', 'it must be true or false');
  const exporters = parseList(reader.get('OTEL_TRACES_EXPORTER'));
  if (exporters.includes('none')) return undefined;
  if (exporters.some((name) => name !== 'otlp'))
    reader.ignore('OTEL_TRACES_EXPORTER', 'only otlp and none are supported');
  const base = reader.get('OTEL_EXPORTER_OTLP_ENDPOINT')?.replace(/\/$/, '');
  const url = reader.get('OTEL_EXPORTER_OTLP_TRACES_ENDPOINT') ?? (base && `${base}/v1/traces`);
  return url ?? configured ?? (exporters.includes('otlp') ? defaultUrl : undefined);
}

function resourceAttributes(reader: EnvironmentReader): Readonly<Record<string, string>> {
  const name = 'OTEL_RESOURCE_ATTRIBUTES';
  const pairs = (reader.get(name) ?? '').split(',').filter((pair) => pair.trim() !== '');
  try {
    return Object.fromEntries(pairs.map(decodePair));
  } catch {
    reader.ignore(name, 'it must be percent-encoded key=value pairs, separated by commas');
    return {};
  }
}

function decodePair(pair: string): [string, string] {
  const [, key, value] = /^\s*([^=\s][^=]*)=(.*)$/s.exec(pair) ?? [];
  if (key === undefined || value === undefined) throw new Error('not a key=value pair');
  return [decodeURIComponent(key.trim()), decodeURIComponent(value.trim())];
}

function readSampling(reader: EnvironmentReader): { sampler?: string; sampleRatio?: number } {
  const requested = reader.get('OTEL_TRACES_SAMPLER')?.toLowerCase();
  const sampler = samplerNames.find((name) => name === requested);
  if (requested !== undefined && sampler === undefined)
    reader.ignore('OTEL_TRACES_SAMPLER', `it must be one of ${samplerNames.join(', ')}`);
  const settings = sampler === undefined ? {} : { sampler };
  const argument = reader.get('OTEL_TRACES_SAMPLER_ARG');
  if (argument === undefined) return settings;
  const sampleRatio = Number(argument);
  if (!sampler?.endsWith('traceidratio'))
    reader.ignore('OTEL_TRACES_SAMPLER_ARG', 'OTEL_TRACES_SAMPLER is not a traceidratio sampler');
  else if (sampleRatio >= 0 && sampleRatio <= 1) return { ...settings, sampleRatio };
  else reader.ignore('OTEL_TRACES_SAMPLER_ARG', 'it must be a number from 0 to 1');
  return settings;
}

const batchVariables = [
  { name: 'OTEL_BSP_SCHEDULE_DELAY', setting: 'delayMs', min: 0 },
  { name: 'OTEL_BSP_EXPORT_TIMEOUT', setting: 'timeoutMs', min: 1 },
  { name: 'OTEL_BSP_MAX_QUEUE_SIZE', setting: 'maxQueuedSpans', min: 1 },
  { name: 'OTEL_BSP_MAX_EXPORT_BATCH_SIZE', setting: 'maxSpans', min: 1 },
] as const;

function readBatchOptions(reader: EnvironmentReader): Readonly<Record<string, number>> {
  const options: Record<string, number> = {};
  for (const { name, setting, min } of batchVariables) {
    const text = reader.get(name);
    if (text === undefined) continue;
    if (/^\d{1,9}$/.test(text) && Number(text) >= min) options[setting] = Number(text);
    else reader.ignore(name, `it must be a whole number from ${min} to 999999999`);
  }
  return options;
}

function warnAboutUnsupported(reader: EnvironmentReader, env: Environment): void {
  const protocol = ['OTEL_EXPORTER_OTLP_TRACES_PROTOCOL', 'OTEL_EXPORTER_OTLP_PROTOCOL'].find(
    (name) => reader.get(name) !== undefined,
  );
  if (protocol !== undefined && reader.get(protocol)?.toLowerCase() !== 'http/json')
    reader.ignore(protocol, "spans are sent as http/json; use the collector's HTTP port (4318)");
  const propagators = parseList(reader.get('OTEL_PROPAGATORS'));
  if (propagators.some((name) => name !== 'tracecontext' && name !== 'baggage'))
    reader.ignore('OTEL_PROPAGATORS', 'only W3C trace context is supported');
  for (const name of Object.keys(env))
    if (/^OTEL_(\w+_LIMIT|CONFIG_FILE)$/.test(name) && reader.get(name) !== undefined)
      reader.ignore(name, 'it is not supported');
}

function parseList(text: string | undefined): readonly string[] {
  return text?.split(',').map((item) => item.trim().toLowerCase()) ?? [];
}
