import type { DocumentRequest } from '../../graphql/documents/document-admission.ts';
import { elementSpans, memberAt, rootSource, type JsonSource } from '../../../base/json/source.ts';
import { HttpError } from '../body.ts';

type JsonObject = Readonly<Record<string, unknown>>;

/** The parameters of one operation. Only their JSON types have been validated. */
export interface OperationRequest extends DocumentRequest {
  readonly variables: JsonObject | undefined;
  readonly operationName: string | undefined;
  readonly extensions: JsonObject | undefined;
  /** Locates the variables in the request text, so that JSON values can be stored verbatim. */
  readonly variablesSource: () => JsonSource | undefined;
}

/** Parses a POST body that holds one operation. */
export function parseRequestBody(body: string): OperationRequest {
  const payload = parseJson(body, 'Request body');
  return toOperationRequest(payload, () => memberAt(rootSource(body), ['variables']));
}

export function isBatch(body: string): boolean {
  return body.trimStart().startsWith('[');
}

/**
 * Parses a POST body that holds a batch. Each operation is returned as a function that validates it, so an invalid one
 * does not fail the rest.
 */
export function parseBatch(
  body: string,
  maxOperations: number,
): readonly (() => OperationRequest)[] {
  const payload = parseJson(body, 'Request body') as readonly unknown[];
  if (maxOperations === 1)
    throw new HttpError(
      400,
      'Batching is disabled. Send one operation per request, or raise the gateway setting "limits.operationsPerRequest".',
    );
  if (payload.length === 0 || payload.length > maxOperations) {
    const message = `A batch must contain 1 to ${maxOperations} operations; got ${payload.length}.`;
    throw new HttpError(payload.length === 0 ? 400 : 413, message);
  }
  const { text, span } = rootSource(body);
  const spans = elementSpans(text, span);
  return payload.map((item: unknown, index) => () => {
    const itemSpan = spans[index];
    return toOperationRequest(
      item,
      () => itemSpan && memberAt({ text, span: itemSpan }, ['variables']),
    );
  });
}

/** Parses the URL of a GET request, in which `variables` and `extensions` are JSON-encoded. */
export function parseQueryString(url: string): OperationRequest {
  // The query string itself may contain question marks.
  const parameters = new URLSearchParams(url.replace(/^[^?]*/, ''));
  const text = (name: string): string | undefined => parameters.get(name) || undefined;
  const json = (name: string): unknown => {
    const value = text(name);
    return value === undefined ? undefined : parseJson(value, `Parameter "${name}"`);
  };
  const payload = {
    query: text('query'),
    documentId: text('documentId'),
    operationName: text('operationName'),
    variables: json('variables'),
    extensions: json('extensions'),
  };
  return toOperationRequest(payload, () => rootSource(text('variables') ?? '{}'));
}

export function missingQueryError(): HttpError {
  return new HttpError(400, 'Request must include a "query".');
}

/** Validates the parameter types. Unknown parameters are ignored for forward compatibility. */
function toOperationRequest(
  payload: unknown,
  variablesSource: OperationRequest['variablesSource'],
): OperationRequest {
  if (!isJsonObject(payload))
    throw new HttpError(400, 'Request body must be a JSON object with a "query" field.');
  const { query, documentId, variables, operationName, extensions } = payload;
  return {
    query: checkOptional(query, 'query', isString, 'a string'),
    documentId,
    variables: checkOptional(variables, 'variables', isJsonObject, 'an object'),
    operationName: checkOptional(operationName, 'operationName', isString, 'a string') || undefined,
    extensions: checkOptional(extensions, 'extensions', isJsonObject, 'an object'),
    variablesSource,
  };
}

function checkOptional<T>(
  value: unknown,
  name: string,
  isValid: (value: unknown) => value is T,
  expected: string,
): T | undefined {
  if (value === undefined || value === null) return undefined;
  if (isValid(value)) return value;
  throw new HttpError(400, `Parameter "${name}" must be ${expected}.`);
}

function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isString(value: unknown): value is string {
  return typeof value === 'string';
}

function parseJson(text: string, label: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new HttpError(400, `${label} is not valid JSON.`);
  }
}
