import {
  getOperationAST,
  OperationTypeNode,
  type DocumentNode,
  type ExecutionResult,
  type GraphQLError,
  type GraphQLSchema,
  type ValidationRule,
} from 'graphql';
import { auditedAdmission, recordRejections } from './audit.ts';
import { withReply } from './derived/extension.ts';
import { errorSourceOf } from './error-source.ts';
import { codeOf } from './extensions/resolver-errors.ts';
import { createQuotaGate, type QuotaGate } from './quota-gate.ts';
import { createDispatch, type Operation } from './dispatch.ts';
import {
  createDocumentAdmission,
  type DocumentAdmission,
  type DocumentPolicy,
} from './documents/document-admission.ts';
import {
  createDocuments,
  validateAddedRules,
  type AdmittedSource,
  type DocumentLimits,
  type Documents,
} from './documents/documents.ts';
import { heapShareBytes } from '../../base/runtime/heap.ts';
import { inTurnsOf } from '../../base/runtime/pauses.ts';
import { takeSlice } from '../../base/runtime/time-slices.ts';
import { Turns } from '../../base/runtime/turns.ts';
import { tenantNameOf, type Principal } from '../../security/tenancy/principal.ts';
import { publicError, withMutationOutcome } from './mask-errors.ts';
import { addCatalog } from './models/endpoints/catalog-query.ts';
import type { Api } from './models/endpoints/served-api.ts';
import { createScanWarner, withPlan } from './models/queries/plan-report.ts';
import type { Preferences, Services } from './request-context.ts';
import {
  createResultStream,
  type ResultStreamHooks,
  type ResultStream,
} from './execution/result-stream.ts';
import { createExecutableSchema } from './schema.ts';
import type { Reservation } from '../../security/quotas/gateway-budget.ts';
import {
  hasMultipleSessions,
  mergeOutgoingSessions,
  mergeIncomingSessions,
} from './resolvers/sessions.ts';
import { usesCustomFields } from './extensions/custom-fields.ts';
import type { LoadedExtensions } from './extensions/extensions.ts';
import { createRunner, type Executor } from './execution/runner.ts';
import { defaultSchemaCacheBytes, SchemaCache } from './tenant-schemas/schema-cache.ts';
import { SchemaSelector, type Selection } from './tenant-schemas/schema-selector.ts';
import type { TenantSchema } from './tenant-schemas/tenant-schema.ts';
import { createVisibleSchemas, type VisibleSchemas } from './visible-schema.ts';

export type { Api, Executor, Operation, Selection };

export interface ValidationScope {
  readonly models?: Selection;
  /** The schema and validation rules after plugins have changed them. */
  readonly host?: { readonly schema: GraphQLSchema; readonly rules: readonly ValidationRule[] };
}

export interface EngineLimits extends DocumentLimits {
  /** Limit on the estimated memory of tenants' schemas, capped at `heapShareBytes`. Default: 256 MiB. */
  readonly schemaCacheBytes?: number;
}

/**
 * Executes operations for all transports, with the same limits, JSON handling and errors. `execute` and `subscribe`
 * never throw; they return errors that are safe to send to clients.
 */
export interface Engine extends DocumentAdmission {
  /** The base schema, which has no tenant's types. */
  readonly schema: GraphQLSchema;
  checkBeforeBody(principal: Principal): Reservation;
  reserveIncoming(principal: Principal | undefined): Reservation;
  /** Returns a promise if other new documents have used up this turn of the event loop. Await it before `parse`. */
  turnToParse(source: AdmittedSource, principal: Principal): Promise<void> | undefined;
  parse(source: AdmittedSource): DocumentNode;
  /**
   * Returns the tenant's schema if the document needs it. Pass the result to `validate`, `execute` and `subscribe`.
   * Rejects if the document may be typed and the schema cannot be read. `base` is for a schema that a plugin replaced.
   */
  selectSchema(
    document: DocumentNode,
    principal: Principal,
    scope?: {
      readonly api?: Api;
      readonly base?: GraphQLSchema;
      readonly preferences?: Preferences;
    },
  ): Selection | Promise<Selection>;
  /** Returns the same tenant's schema as an extension of `base`. */
  rebase(models: TenantSchema, base: GraphQLSchema): TenantSchema;
  /** Returns the function that starts a subscription, without plugins, quotas or masking. */
  subscriberFor(models: Selection): Executor;
  /** Returns validation errors, which mention only fields that are visible to the caller's role. */
  validate(
    document: DocumentNode,
    principal: Principal,
    scope?: ValidationScope,
  ): readonly GraphQLError[];
  usesCustomFields(document: DocumentNode): boolean;
  execute(operation: Operation): Promise<ExecutionResult>;
  subscribe(operation: Operation): Promise<ExecutionResult | ResultStream>;
  publicError(error: unknown): GraphQLError;
  /** Ends all open subscriptions. Call it after the transports have signaled their clients to reconnect. */
  endSubscriptions(): Promise<void>;
}

export interface EngineOptions {
  /** Whether introspection shows the whole schema or only what the caller's role can use. */
  readonly introspection: 'everything' | 'by role';
  readonly policy: DocumentPolicy;
  readonly compiled: boolean;
  /** Whether to log each shape of query that scans a whole model. Default: false. */
  readonly warnsOfScans?: boolean;
  readonly extensions?: LoadedExtensions | undefined;
}

/** Short new documents have their own turns, so that they do not wait behind long work. */
const shortDocuments = { maxMs: 5, perTick: 32 };

/** Throws if a trusted document or an extension is invalid. */
export function createEngine(
  services: Services,
  limits: EngineLimits,
  options: EngineOptions,
): Engine {
  const { introspection, policy, compiled, extensions } = options;
  const fullSchema = createExecutableSchema({ extensions });
  const visible = createVisibleSchemas(introspection);
  const documents = createDocuments(fullSchema, limits);
  const masking = { log: services.log, random: services.random, isExtended: Boolean(extensions) };
  const toPublic = (error: unknown): GraphQLError => publicError(error, masking);
  const mask = (result: ExecutionResult): ExecutionResult =>
    result.errors === undefined ? result : { ...result, errors: result.errors.map(toPublic) };
  const toErrorResult = (error: unknown): ExecutionResult => ({ errors: [toPublic(error)] });
  const subscriptions = createOpenSubscriptions();
  const turns = new Turns<string>(services.clock, shortDocuments.perTick);
  const selector = createSelector(services, { ...options, limits, documents, turns });
  const runner = createRunner(visible, fullSchema, compiled);
  const { run, start, subscriberFor } = createDispatch(runner, selector);
  const quotaGate = createQuotaGate(documents, fullSchema, services);
  const execution = createExecution(quotaGate, { run, toErrorResult });
  const admission = auditedAdmission(createDocumentAdmission(documents, policy), services);
  const warnOfScans = options.warnsOfScans ? createScanWarner() : undefined;

  return {
    schema: fullSchema,
    admit(request, principal) {
      quotaGate.chargeUser(principal);
      return admission.admit(request, principal);
    },
    checkBeforeBody: (principal) => quotaGate.checkBeforeBody(principal),
    reserveIncoming: (principal) => quotaGate.reserveIncoming(principal),
    turnToParse(source, { tenant }) {
      const estimatedMs = documents.estimateMs(source);
      if (estimatedMs >= shortDocuments.maxMs) return takeSlice(services.clock, estimatedMs);
      return estimatedMs > 0 ? turns.take(tenant) : undefined;
    },
    parse: (source) => documents.parse(source),
    selectSchema(
      document,
      { tenant, role },
      { api = 'main', base = fullSchema, preferences } = {},
    ) {
      const selected = selector.select(document, { tenant, api, base }, role);
      const version = preferences?.quorate?.catalog?.version;
      return version ? selector.atLeast(version, document, selected) : selected;
    },
    rebase: (models, base) => selector.rebase(models, base),
    subscriberFor,
    validate: createValidator(documents, visible, { fullSchema, toPublic }),
    usesCustomFields: (document) => Boolean(extensions) && usesCustomFields(fullSchema, document),
    publicError: toPublic,
    async execute(operation) {
      const startedMs = services.clock.monotonicMs();
      const result = await inTurnsOf(operation.context.principal.tenant, () =>
        execution(operation),
      );
      const masked = withPayloadErrors(mask(result), operation);
      recordOperation(operation, masked, services.clock.monotonicMs() - startedMs);
      warnOfScans?.(operation.context);
      return withPlan(withReply(masked, operation.context.reply), operation.context);
    },
    async subscribe(operation) {
      const startedMs = services.clock.monotonicMs();
      const mapResult = (event: ExecutionResult) => withPlan(mask(event), operation.context);
      const openStream = (onEnd: () => void) =>
        subscriptions.add(() => start(operation), { mapResult, toErrorResult, onEnd });
      const started = await quotaGate.openSubscription(operation, openStream).catch(toErrorResult);
      const result = Symbol.asyncIterator in started ? started : mask(started);
      const errorResult = Symbol.asyncIterator in result ? {} : result;
      recordOperation(operation, errorResult, services.clock.monotonicMs() - startedMs);
      warnOfScans?.(operation.context);
      return result;
    },
    endSubscriptions: () => subscriptions.end(),
  };
}

function withPayloadErrors(
  result: ExecutionResult,
  { document, operationName }: Operation,
): ExecutionResult {
  const { errors } = result;
  if (!errors || getOperationAST(document, operationName)?.operation !== OperationTypeNode.MUTATION)
    return result;
  return { ...result, errors: errors.map(withMutationOutcome) };
}

function createValidator(
  documents: Documents,
  visible: VisibleSchemas,
  { fullSchema, toPublic }: { fullSchema: GraphQLSchema; toPublic: Engine['publicError'] },
): Engine['validate'] {
  return (document, { role }, { models, host } = {}) => {
    const schema = host?.schema ?? models?.schema ?? fullSchema;
    const own = schema === models?.schema ? models : undefined;
    const errors = own?.validate(document) ?? documents.validate(document, schema);
    if (errors.length > 0)
      return (own?.visible ?? visible).errorsFor(schema, document, role, errors).map(toPublic);
    return host ? validateAddedRules(schema, document, host.rules).map(toPublic) : errors;
  };
}

function createSelector(
  { schemas, clock, admission }: Services,
  options: EngineOptions & {
    readonly limits: EngineLimits;
    readonly documents: Documents;
    readonly turns: Turns<string>;
  },
): SchemaSelector {
  const { introspection, compiled, extensions, limits, documents, turns } = options;
  const { schemaCacheBytes = defaultSchemaCacheBytes } = limits;
  const cache = new SchemaCache(
    Math.min(schemaCacheBytes, heapShareBytes()),
    { introspection, compiled, isExtended: Boolean(extensions), maxCost: limits.cost },
    admission.budget,
  );
  return new SchemaSelector({ schemas, clock, documents, cache, turns });
}

type ToErrorResult = (error: unknown) => ExecutionResult;

/**
 * Returns a function that charges an operation, runs it and merges its session tokens. The steps share one async
 * function so that a typical operation awaits only once.
 */
function createExecution(
  quotaGate: QuotaGate,
  deps: {
    readonly run: (operation: Operation) => ExecutionResult | Promise<ExecutionResult>;
    readonly toErrorResult: ToErrorResult;
  },
): (operation: Operation) => Promise<ExecutionResult> {
  const { run, toErrorResult } = deps;
  return async (operation) => {
    const original = operation.context;
    let release: (() => void) | undefined;
    try {
      const entering = quotaGate.enter(operation);
      release = entering instanceof Promise ? await entering : entering;
      const turn = turnToRun(original);
      if (turn) await turn;
      const context = hasMultipleSessions(original)
        ? await mergeIncomingSessions(original)
        : original;
      const running = run(context === original ? operation : { ...operation, context });
      const result = running instanceof Promise ? await running : running;
      const merging = mergeOutgoingSessions(context, original);
      if (merging) await merging;
      completeReply(context, operation.models);
      const { refusal } = context.progress;
      return refusal ? toErrorResult(refusal) : result;
    } catch (error) {
      // An operation that was not admitted has no fields to count it.
      if (!release)
        original.metrics.history.addError(errorSourceOf(codeOf(error)), original.clock.nowMs());
      return toErrorResult(error);
    } finally {
      release?.();
    }
  };
}

/** A request of fewer bytes is not worth a turn. A larger one takes up to 1 ms for this many, to validate and merge. */
const largeRequest = { minBytes: 65_536, bytesPerMs: 8_192 };

/** Keeps large requests that arrive together from running in one turn of the event loop. */
function turnToRun({ reservation, unreservedBytes, clock }: Operation['context']) {
  const bytes = reservation.bytes + unreservedBytes;
  return bytes < largeRequest.minBytes
    ? undefined
    : takeSlice(clock, bytes / largeRequest.bytesPerMs);
}

/** Tracks open subscriptions so that shutdown can end them. */
function createOpenSubscriptions() {
  const open = new Set<ResultStream>();
  return {
    /** Starts and tracks a subscription, or returns the error result if it failed to start. */
    async add(
      start: () => Promise<ExecutionResult | AsyncIterator<ExecutionResult>>,
      hooks: ResultStreamHooks,
    ): Promise<ExecutionResult | ResultStream> {
      const source = await start();
      if (!('next' in source)) return source;
      const onEnd = (): void => {
        open.delete(results);
        hooks.onEnd();
      };
      const results = createResultStream(source, { ...hooks, onEnd });
      open.add(results);
      return results;
    },
    async end(): Promise<void> {
      await Promise.all([...open].map((results) => results.return()));
    },
  };
}

function recordOperation(operation: Operation, result: ExecutionResult, elapsedMs: number): void {
  const { document, operationName, context } = operation;
  const { metrics, principal } = context;
  const tenant = metrics.tenantLabels.labelFor(tenantNameOf(principal.tenant));
  const [error] = result.errors ?? [];
  metrics.tenantRequests.inc({ tenant, code: error ? String(error.extensions['code']) : 'OK' });
  if (result.errors)
    recordRejections(
      context,
      { document, operationName, principal, base: operation.models?.base },
      result,
    );
  logOperation(operation, result, elapsedMs);
}

/** Logs one debug line per operation. The only client input in it is operation and field names. */
function logOperation(
  { document, operationName, context }: Operation,
  result: ExecutionResult,
  elapsedMs: number,
): void {
  const { log, principal, transport } = context;
  if (!log.isLevelEnabled('debug')) return;
  const operation = getOperationAST(document, operationName);
  const fields = operation?.selectionSet.selections.map((field) =>
    'name' in field ? field.name.value : '...',
  );
  const codes = result.errors?.map(({ extensions }) => extensions['code']);
  log.debug(
    {
      tenant: principal.tenant,
      key: principal.apiKey,
      transport,
      operation: operation?.operation,
      name: operation?.name?.value,
      fields: fields?.slice(0, 20),
      codes: codes?.slice(0, 20),
      elapsedMs: Math.round(elapsedMs * 1000) / 1000,
    },
    'request',
  );
}

/** Adds the members of the response's `extensions.quorate` that no field supplies. */
function completeReply(context: Operation['context'], models: Operation['models']): void {
  const { reply, preferences, clusterClock, tombstoneGraceMs } = context;
  if (!reply) return;
  if (models) addCatalog(context, models);
  if (preferences.quorate?.time)
    Object.assign(reply, { time: Math.floor(clusterClock.nowMs()), tombstoneGraceMs });
}
