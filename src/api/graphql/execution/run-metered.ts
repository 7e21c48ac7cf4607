import {
  createSourceEventStream,
  execute,
  getOperationAST,
  getVariableValues,
  Kind,
  locatedError,
  OperationTypeNode,
  type ExecutionArgs,
  type ExecutionResult,
  type FieldNode,
} from 'graphql';
import { StoreError } from '../../../base/errors.ts';
import { RawJson } from '../../../base/json/raw.ts';
import type { ResponseMeter } from '../../../security/quotas/gateway-budget.ts';
import { withReply } from '../derived/extension.ts';
import { rootFieldsOf, selectedFields } from '../documents/selected-fields.ts';
import { requestContextOf, type HostContext } from '../extensions/host-context.ts';
import { ruleOfField } from '../field-rules.ts';
import type { RequestContext } from '../request-context.ts';
import { isIntrospective } from '../visible-schema.ts';
import { fragmentsOf } from './compiled-document.ts';
import { introspect, metaFields } from './introspection.ts';
import { mapMetered } from './metered-events.ts';
import { ListMeter, listMeters, meteredFieldResolver, meterLists } from './metered-lists.ts';
import { errorChars } from './printer.ts';

type Data = Record<string, unknown>;

const contextOf = ({ contextValue }: ExecutionArgs): RequestContext =>
  requestContextOf(contextValue as HostContext);

/** Returns the meter of an operation's response. A busy gateway never refuses the ordinary result of a write. */
export function outputOf(context: RequestContext, kind: OperationTypeNode | undefined) {
  const { responseSize, reservation, unreservedBytes } = context;
  if (kind === OperationTypeNode.MUTATION)
    responseSize.guarantee(reservation.bytes + unreservedBytes);
  return responseSize;
}

/** Like `execute` of graphql-js, but charges the result to the request, and lets other requests run while it grows. */
export async function executeMetered(args: ExecutionArgs): Promise<ExecutionResult> {
  const kind = getOperationAST(args.document, args.operationName)?.operation;
  const output = outputOf(contextOf(args), kind);
  const isMeta = kind === OperationTypeNode.QUERY && isIntrospective(args.document);
  const { result, refusal } = await (isMeta ? introspectAndRun : run)(args, output);
  try {
    if (refusal) throw refusal;
    output.addText(lengthOf(result, output.maxOutput));
    return result;
  } catch (error) {
    // A path below a root field shows that a mutation has run.
    const [key = '', value] = Object.entries(result.data ?? {})[0] ?? [];
    const path = [key, Object.keys(value ?? {})[0] ?? 0];
    return { errors: [locatedError(error, undefined, path)], data: null };
  }
}

interface Outcome {
  readonly result: ExecutionResult;
  /** If set, the result is incomplete. */
  readonly refusal?: Error | undefined;
}

async function run(args: ExecutionArgs, output: ResponseMeter): Promise<Outcome> {
  const meter = new ListMeter(output, contextOf(args).clock);
  meterLists(args.schema);
  listMeters.set(args.contextValue as object, meter);
  const result = await execute({ fieldResolver: meteredFieldResolver, ...args });
  listMeters.delete(args.contextValue as object);
  return { result, refusal: meter.refusal };
}

/** Plugins get a result of up to this length as objects, and a longer one as `RawJson`. */
const maxParsedChars = 1_048_576;

/** Runs the other fields in graphql-js, with a `__typename` that keeps the place of each field of introspection. */
async function introspectAndRun(args: ExecutionArgs, output: ResponseMeter): Promise<Outcome> {
  const { schema, document, operationName, variableValues } = args;
  const operation = getOperationAST(document, operationName);
  const definitions = operation?.variableDefinitions ?? [];
  const { coerced: variables } = getVariableValues(schema, definitions, variableValues ?? {});
  if (!operation || !variables) return run(args, output);
  const fragments = fragmentsOf(document);
  const fields = [...new Set(selectedFields(operation.selectionSet, { fragments, variables }))];
  const isMeta = ({ name }: FieldNode): boolean => metaFields.has(name.value);
  const name = { kind: Kind.NAME, value: '__typename' } as const;
  const selections = fields.map((field): FieldNode =>
    isMeta(field) ? { kind: Kind.FIELD, alias: field.alias ?? field.name, name } : field,
  );
  const rest = { ...operation, selectionSet: { ...operation.selectionSet, selections } };
  const others = { ...document, definitions: [rest, ...Object.values(fragments)] };
  const { result, refusal } = await run({ ...args, document: others }, output);
  if (refusal || !result.data) return { result, refusal };
  const scope = { schema, fragments, variableValues: variables };
  const groups = Map.groupBy(fields.filter(isMeta), (node) => (node.alias ?? node.name).value);
  let length = 0;
  for (const [key, nodes] of groups) {
    try {
      const text = await introspect(nodes, scope, contextOf(args));
      output.addText((length += text.length));
      result.data[key] = length > maxParsedChars ? new RawJson(text) : JSON.parse(text);
    } catch (error) {
      return { result: { errors: [locatedError(error, nodes, [key])], data: null } };
    }
  }
  return { result };
}

/** Estimates the length of a result's text, but stops beyond `max`. Aliases can repeat a long string, or be long. */
function lengthOf({ data, errors = [] }: ExecutionResult, max: number): number {
  let length = errorChars * errors.length;
  const visit = (value: unknown): void => {
    if (length > max) return;
    if (typeof value === 'string') length += value.length + 3;
    else if (typeof value !== 'object' || value === null) length += 5;
    else if (value instanceof RawJson) length += value.text.length;
    else if (Array.isArray(value)) value.forEach(visit);
    // Other objects come from custom scalars.
    else if (Object.getPrototypeOf(value) === null)
      for (const key in value) {
        length += key.length + 3;
        visit((value as Data)[key]);
      }
  };
  visit(data);
  for (const { path } of errors) visit(path);
  return length;
}

export type Subscribed = ExecutionResult | AsyncIterableIterator<ExecutionResult>;
export type ResolveEvent = (
  rootValue: unknown,
  execute: (args: ExecutionArgs) => Promise<ExecutionResult>,
) => Promise<ExecutionResult>;

/** Like `subscribe` of graphql-js, but charges each event until the transport has sent it and asks for the next. */
export async function subscribeMetered(
  { schema, ...args }: ExecutionArgs,
  resolveEvent: ResolveEvent,
): Promise<Subscribed> {
  const source = await createSourceEventStream({ ...args, schema });
  if (!(Symbol.asyncIterator in source)) return source;
  const context = requestContextOf(args.contextValue as HostContext);
  const { records, resume } = context.preferences.quorate ?? {};
  // A custom resolver may follow a feed with a higher role than its caller's.
  const hasCursors = resume && !isCustom({ ...args, schema });
  return mapMetered(source[Symbol.asyncIterator](), context, (rootValue, output, isClosed) => {
    const resolving = resolveEvent(rootValue, (event) => executeEvent(event, output, isClosed));
    const isStalled = context.reply && (rootValue as Data | null)?.['isStalled'] === true;
    if (!records && !resume && !isStalled) return resolving;
    const reply = { ...(hasCursors && cursorOf(rootValue)), ...(isStalled && { isStalled }) };
    return resolving.then((result) => withReply(result, reply));
  });
}

function isCustom({ schema, document, operationName }: ExecutionArgs): boolean {
  const operation = getOperationAST(document, operationName);
  return (operation ? rootFieldsOf(document, operation) : []).some(({ name }) => {
    const field = schema.getSubscriptionType()?.getFields()[name.value];
    return field && ruleOfField('Subscription', field)?.custom;
  });
}

/** A model's event wraps that of the feed. */
function cursorOf(rootValue: unknown): Data {
  const { event = rootValue } = rootValue as Data;
  return { cursor: (event as Data)['cursor'] };
}

/** The waits of an event for memory, in all about 10 seconds. */
const eventWaitsMs = [10, 20, 50, 100, 200, 500, 1_000, 2_000, 2_000, 2_000, 2_000];

/** A large event reaches all its subscribers at once, so each waits for memory before its subscription fails. */
async function executeEvent(
  args: ExecutionArgs,
  output: ResponseMeter,
  isClosed: () => boolean,
): Promise<ExecutionResult> {
  const { result, refusal } = await run(args, output);
  if (refusal) throw refusal;
  const length = lengthOf(result, output.maxOutput);
  for (let attempt = 0; ; attempt++) {
    try {
      output.addText(length);
      return result;
    } catch (error) {
      const waitMs = eventWaitsMs[attempt];
      const isOverloaded = error instanceof StoreError && error.code === 'OVERLOADED';
      if (!isOverloaded || waitMs === undefined || isClosed()) throw error;
      await contextOf(args).clock.sleep(waitMs);
    }
  }
}
