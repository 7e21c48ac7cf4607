import {
  getOperationAST,
  Kind,
  OperationTypeNode,
  type DocumentNode,
  type GraphQLSchema,
} from 'graphql';
import { StoreError } from '../../base/errors.ts';
import { checkDocumentQuota, limitExceeded } from '../../security/quotas/rejection.ts';
import { overloadedError, type Reservation } from '../../security/quotas/gateway-budget.ts';
import { abandonedError } from '../../data/service/request/request-plan.ts';
import { operationTimeoutMs } from './documents/operation-timeout.ts';
import type { Documents, Measurer } from './documents/documents.ts';
import { coercedBytes, repeatedBytes } from './documents/variable-size.ts';
import { errorSourceOf } from './error-source.ts';
import { hasRole, tenantNameOf, type Principal } from '../../security/tenancy/principal.ts';
import { ruleOf } from './field-rules.ts';
import type { RequestContext, Services } from './request-context.ts';
import type { ResultStream } from './execution/result-stream.ts';

interface Operation {
  readonly document: DocumentNode;
  readonly operationName: string | undefined;
  readonly variables: Readonly<Record<string, unknown>>;
  readonly context: RequestContext;
  readonly models?: (Measurer & { readonly schema: GraphQLSchema }) | undefined;
}

type Release = () => void;

/** Enforces tenant quotas and the gateway's budget for the engine. */
export interface QuotaGate {
  /**
   * Runs before a request body is read, and returns a reservation for its bytes. Charges nothing. Throws LIMIT_EXCEEDED
   * if the tenant is over its request quota, or OVERLOADED if the gateway is full. Operators are always admitted,
   * because the request may be an administrative one.
   */
  checkBeforeBody(principal: Principal): Reservation;
  /** Returns a reservation for the bytes of a WebSocket message that is partly received or sent. */
  reserveIncoming(principal: Principal | undefined): Reservation;
  /** Charges a USER for an operation before its document is parsed. Throws LIMIT_EXCEEDED. */
  chargeUser(principal: Principal): void;
  /**
   * Charges an operation synchronously, and returns a promise only if it must wait for its turn. Call the resulting
   * function once when the operation ends. Fails with LIMIT_EXCEEDED, OVERLOADED, or BAD_USER_INPUT for a document over
   * the gateway's limits.
   */
  enter(operation: Operation): Release | Promise<Release>;
  /** Charges an operation like `enter`, but never queues it, and counts the subscription that `run` opens until it ends. */
  openSubscription<T extends object>(
    operation: Operation,
    run: (onEnd: () => void) => Promise<T | ResultStream>,
  ): Promise<T | ResultStream>;
}

type Deps = Pick<Services, 'admission' | 'metrics' | 'clock'>;

export function createQuotaGate(
  documents: Documents,
  schema: GraphQLSchema,
  deps: Deps,
): QuotaGate {
  const { admission, metrics, clock } = deps;
  const tenantLabel = (tenant: string): string =>
    metrics.tenantLabels.labelFor(tenantNameOf(tenant));
  const reserveIncoming: QuotaGate['reserveIncoming'] = (principal) => {
    if (!principal) return admission.budget.reserve();
    const isOperator = hasRole(principal.role, 'OPERATOR');
    return admission.budget.reserve(admission.holderOf(principal), isOperator);
  };
  /** Counts the errors of a check that runs before the engine has an operation to record. */
  const counted =
    <T>(check: (principal: Principal) => T) =>
    (principal: Principal): T => {
      try {
        return check(principal);
      } catch (error) {
        const code = error instanceof StoreError ? error.code : 'INTERNAL_SERVER_ERROR';
        metrics.tenantRequests.inc({ tenant: tenantLabel(principal.tenant), code });
        metrics.history.addError(errorSourceOf(code), clock.nowMs());
        throw error;
      }
    };
  const checkBeforeBody = counted((principal) => admission.checkBeforeBody(principal));
  /** Returns undefined for an operation that is exempt. */
  const charge = (operation: Operation): Release | undefined => {
    const { account, principal, unreservedBytes, responseReservation } = operation.context;
    const size = documents.measure(operation.document, operation.variables, operation.models);
    if (isOperatorOnly(operation)) return undefined;
    if (hasRole(principal.role, 'OPERATOR')) admission.budget.checkWithinBudget();
    const violation = checkDocumentQuota(account.quota, size);
    if (violation) throw limitExceeded(account.countRejection(violation), principal);
    const timeoutMs = account.queue.length > 0 && operationTimeoutMs(operation, admission.timeouts);
    if (timeoutMs && admission.budget.queue.refuses(account, timeoutMs)) throw overloadedError();
    const bytes =
      unreservedBytes +
      documentBytes(size.tokens) +
      variableBytes(operation, operation.models?.schema ?? schema);
    const release = admission.enter(principal, account, { ...size, bytes });
    operation.context.progress.cost = size.cost;
    operation.context.responseSize.countRequest(bytes);
    metrics.tenantCost.inc({ tenant: tenantLabel(account.tenant) }, size.cost);
    return () => {
      release();
      responseReservation?.release();
    };
  };
  return {
    reserveIncoming,
    checkBeforeBody: (principal) =>
      hasRole(principal.role, 'OPERATOR')
        ? reserveIncoming(principal).start()
        : checkBeforeBody(principal),
    chargeUser: counted((principal) => admission.chargeUser(principal)),
    enter(operation) {
      let release: Release | undefined;
      try {
        release = charge(operation);
      } catch (error) {
        return refuse(operation, error);
      }
      return release ? takeTurn(operation, release) : () => undefined;
    },
    async openSubscription(operation, run) {
      // Check this before `enter`, so that the tenant does not pay for a subscription over the user's limit.
      admission.checkUserCount(operation.context.principal, 'subscriptions');
      const release = charge(operation);
      return runInSlot(operation.context, run).finally(release);
    },
  };
}

/** Returns the budget bytes for a syntax tree. A short document is likely to be cached, and shared. */
const documentBytes = (tokens: number): number => 64 * Math.max(0, tokens - 200);

/** A shorter request cannot grow enough to matter. */
const minMeasuredBytes = 4_096;

/** Returns the budget bytes that the variables take beyond their text. Throws LIMIT_EXCEEDED or OVERLOADED. */
function variableBytes(operation: Operation, schema: GraphQLSchema): number {
  const { document, operationName, variables, context } = operation;
  if (context.reservation.bytes + context.unreservedBytes < minMeasuredBytes) return 0;
  const definition = getOperationAST(document, operationName);
  const { admission, principal, variablesSource } = context;
  const bytes =
    repeatedBytes(document, variablesSource, admission.budget.maxWorkBytes) +
    (definition ? coercedBytes(schema, definition, variables) : 0);
  if (bytes > minMeasuredBytes)
    admission.budget.checkBytes(admission.holderOf(principal), false, bytes);
  return bytes;
}

function refuse(operation: Operation, error: unknown): Promise<never> {
  const { admission, principal, clock, arrival, reservation, unreservedBytes } = operation.context;
  return admission.refuse(principal, error, {
    arrivedMs: arrival?.arrivedMs ?? clock.monotonicMs(),
    timeoutMs: operationTimeoutMs(operation, admission.timeouts),
    bytes: reservation.bytes + unreservedBytes,
  });
}

/** As for the values that it reads, this much of a request is no more work than any other request. */
const smallValueBytes = 32_768;

/** Starts a charged operation, now or after a wait. If it never starts, this releases the charge. */
function takeTurn(operation: Operation, releaseCharge: Release): Release | Promise<Release> {
  const { admission, account, clock, arrival, progress, reservation } = operation.context;
  const { queue } = admission.budget;
  const arrivedMs = arrival?.arrivedMs ?? clock.monotonicMs();
  const largeBytes = reservation.bytes + operation.context.unreservedBytes - smallValueBytes;
  if (largeBytes > 0) queue.addLargeValues(account, largeBytes);
  const kind = getOperationAST(operation.document, operation.operationName)?.operation;
  const isQuery = kind === OperationTypeNode.QUERY;
  const isAbandoned = isQuery ? arrival?.isClosed : undefined;
  // A mutation continues after its client has gone, and needs its reservation to read values.
  if (!isQuery) reservation.retain();
  const release = (): void => {
    if (!isQuery) reservation.endRetention();
    releaseCharge();
  };
  const start = (): Release => {
    const startMs = clock.monotonicMs();
    progress.waitedMs = Math.floor(startMs - arrivedMs);
    progress.isAbandoned = isAbandoned;
    progress.horizon = isQuery ? { startMs, sinceMs: startMs } : undefined;
    let isRunning = true;
    let waits = 0;
    progress.stepAside = () => {
      if (isRunning && waits++ === 0) queue.finish(account);
      return () => {
        if (isRunning && --waits === 0) queue.resume(account);
      };
    };
    return () => {
      isRunning = false;
      if (waits === 0) queue.finish(account);
      release();
    };
  };
  if (queue.tryStart(account)) return start();
  const timeoutMs = operationTimeoutMs(operation, admission.timeouts);
  return queue.wait(account, { arrivedMs, timeoutMs, isAbandoned }).then((turn) => {
    if (turn === 'started') return start();
    release();
    return refuse(operation, turn === 'expired' ? overloadedError() : abandonedError());
  });
}

/** Holds a subscription slot from before `run` starts until the stream that it returns has ended. */
async function runInSlot<T extends object>(
  { admission, principal, unreservedBytes }: RequestContext,
  run: (onEnd: () => void) => Promise<T | ResultStream>,
): Promise<T | ResultStream> {
  const releaseSlot = await admission.open(principal, 'subscriptions');
  // The variables stay in memory for the life of the subscription.
  const reservation = admission.budget.reserve(admission.holderOf(principal));
  const close = (): void => {
    reservation.release();
    releaseSlot();
  };
  try {
    reservation.start().grow(unreservedBytes);
    const started = await run(close);
    if (!(Symbol.asyncIterator in started)) close();
    return started;
  } catch (error) {
    close();
    throw error;
  }
}

/**
 * Returns true if the operation selects only OPERATOR fields. Such operations bypass quotas, so that operators can undo
 * a quota that locks out their own tenant.
 */
function isOperatorOnly({ document, operationName, context, models }: Operation): boolean {
  // A model's field can have the name of an operator's.
  if (models || !hasRole(context.principal.role, 'OPERATOR')) return false;
  const operation = getOperationAST(document, operationName);
  if (!operation) return false;
  const root = operation.operation === OperationTypeNode.QUERY ? 'Query' : 'Mutation';
  return operation.selectionSet.selections.every(
    (field) => field.kind === Kind.FIELD && ruleOf(root, field.name.value)?.role === 'OPERATOR',
  );
}
