import type { ResponseSizeMeter } from '../../../../data/service/store.ts';
import { redactError, redactReceipt } from '../../../../security/access/redact.ts';
import { StoreError, textOf } from '../../../../base/errors.ts';
import type { ChangesArguments } from '../../../../data/feed/change-event.ts';
import type { BatchItemResult } from '../../../../data/service/store.ts';
import type { Principal } from '../../../../security/tenancy/principal.ts';
import { applyDefaults, cachePolicyOf } from '../../consistency-options.ts';
import { canSelect, fieldRules, type FieldRule } from '../../field-rules.ts';
import { authorizeKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import { createReadBatcher } from '../../read-loader.ts';
import type { RequestContext } from '../../request-context.ts';
import { stateOf, type OperationState } from './operation-state.ts';
import type { Completed, View } from './results.ts';
import { costOf, plainView, recordCost, subscribe, tokenOf, withMeter } from './scope.ts';
import type { OpenFeed, StoreCall, StoreScope, Target } from './scope.ts';
import type { Method } from './shapes.ts';

const rules: Readonly<Record<Method, FieldRule>> = {
  ...fieldRules.Mutation,
  getMany: fieldRules.Query.getMany,
  query: fieldRules.Query.getMany,
  summarize: fieldRules.Query.getMany,
  snapshot: fieldRules.Query.snapshot,
  changes: fieldRules.Subscription.changes,
};

const concealedDetails = ['key', 'existingKey', 'value'];
const concealedViolation =
  'Another key already has these values in a unique index. Use different values.';

/** Runs store calls as part of a GraphQL operation. The request's principal pays for them, regardless of `actor`. */
export class RequestScope implements StoreScope {
  readonly signal: AbortSignal;
  readonly #request: RequestContext;
  readonly #actor: Principal;
  readonly #state: OperationState;
  /** True if the actor can see data that the request's principal must not learn about. */
  readonly #isConcealed: boolean;
  readonly #view: View;
  readonly #get: Target['get'];

  constructor(request: RequestContext, actor: Principal, signal: AbortSignal) {
    const { store, principal } = request;
    this.signal = signal;
    this.#request = request;
    this.#actor = actor;
    this.#state = stateOf(request);
    this.#isConcealed = actor !== principal && principal.role === 'USER';
    const view = plainView(request, actor);
    const errorOf = (error: StoreError) => this.#visibleError(error) as StoreError;
    this.#view = this.#isConcealed ? { ...view, receiptOf: redactReceipt, errorOf } : view;
    const batcher = createReadBatcher(store);
    this.#get = (read) => batcher.load(read);
  }

  async run<Result>(
    call: StoreCall,
    send: (target: Target) => Promise<Result>,
  ): Promise<Completed<Result>> {
    const { sessions } = this.#state;
    this.#admit(call);
    const started = sessions.current();
    const result = await this.#send(call, started, send)
      .catch((error: unknown) => {
        throw this.#visibleError(error);
      })
      .finally(() => {
        // A custom field can return the Query type, whose `get` uses this cache.
        if (rules[call.method].side === 'write') this.#request.reads.clear();
      });
    const refusedItems = countRefusedItems(result);
    if (refusedItems > 0) this.#auditRejection({ refusedItems: String(refusedItems) });
    const token = tokenOf(result);
    if (token === undefined) return { result, session: '', view: this.#view };
    const session = this.#isConcealed ? await sessions.conceal(started, token) : token;
    await sessions.record(started, session);
    return { result, session, view: this.#view };
  }

  async openFeed(args: ChangesArguments): Promise<OpenFeed> {
    const request = this.#request;
    const { store, principal, preferences } = request;
    const consistency = args.consistency ?? this.#state.directive.read ?? preferences.read;
    const sessionOf: OpenFeed['sessionOf'] = (token) =>
      this.#isConcealed ? store.joinSessions(principal, [token]) : token;
    try {
      this.#admit({ method: 'changes', args });
      const release = await this.#takeSlot();
      const events = await subscribe(request, this.#actor, { ...args, consistency }, release);
      return { events, release, sessionOf, view: this.#view };
    } catch (error) {
      // The engine audits a subscription's errors only until it has started, and a feed opens after that.
      const isRefused = error instanceof StoreError && error.code === 'FORBIDDEN';
      if (isRefused && this.#state.isSubscription) this.#auditRejection();
      throw this.#visibleError(error);
    }
  }

  #admit(call: StoreCall): void {
    const { method, args } = call;
    const { role } = this.#actor;
    const rule = rules[method];
    if (!canSelect(role, rule)) {
      const message = `store.${method} requires the ${rule.role} role; this credential has ${role}.`;
      throw new StoreError('FORBIDDEN', message, { field: method, role: rule.role });
    }
    for (const { keyspace } of 'keyspace' in args ? [args] : args.keys)
      authorizeKeyspace(this.#actor, keyspace);
    // It completes a write that was already admitted.
    if (method === 'resolveWrite') return;
    const { admission, principal } = this.#request;
    admission.chargeCall(principal, costOf(call));
    recordCost(this.#request, principal, costOf(call));
  }

  async #send<Result>(
    { method, args }: StoreCall,
    started: readonly string[],
    send: (target: Target) => Promise<Result>,
  ): Promise<Result> {
    const { store, principal, preferences } = this.#request;
    const { sessions, directive } = this.#state;
    const { side } = rules[method];
    const level = side && (directive[side] ?? preferences[side]);
    const maxStalenessMs = side === 'read' ? directive.maxStalenessMs : undefined;
    const options = applyDefaults(args, { level, timeoutMs: directive.timeoutMs, maxStalenessMs });
    const own = options.session === undefined ? [] : [options.session];
    const session = side && (await sessions.toOption([...started, ...own]));
    const { footprint } = this.#request.reservation;
    const run = (responseSize: ResponseSizeMeter): Promise<Result> =>
      send({
        store,
        services: this.#request,
        get: this.#get,
        call: {
          caller: this.#actor,
          options: { ...options, session },
          responseSize,
          footprint,
          ...(side === 'read' && cachePolicyOf(preferences)),
        },
        payer: principal,
        startsSession: true,
      });
    return withMeter(this.#request, principal, run, footprint);
  }

  async #takeSlot(): Promise<() => void> {
    const state = this.#state;
    const { admission, principal } = this.#request;
    if (!state.isSubscription || state.isSlotUsed)
      return admission.open(principal, 'subscriptions');
    state.isSlotUsed = true;
    let isHeld = true;
    return () => {
      if (isHeld) state.isSlotUsed = false;
      isHeld = false;
    };
  }

  /** Names no key, because a custom resolver can build keys from secret arguments. */
  #auditRejection(details: Readonly<Record<string, string>> = {}): void {
    const { audit, principal } = this.#request;
    const target = { reason: 'A store call was refused.', ...details };
    audit.recordRejection(principal, { action: this.#state.action, target, outcome: 'FORBIDDEN' });
  }

  /** An error that the resolver does not catch reaches the user, so it must name no replica and no hidden key. */
  #visibleError(error: unknown): unknown {
    if (!this.#isConcealed) return error;
    const redacted = redactError(error, (writeId) => writeId);
    if (!(redacted instanceof StoreError)) return redacted;
    const { code, phrase, details } = redacted;
    const kept = Object.entries(details).filter(([name]) => !concealedDetails.includes(name));
    const { key } = details;
    const namesKey = typeof key === 'string' && textOf(phrase).includes(JSON.stringify(key));
    const otherText = namesKey ? `A record that this field uses has the error ${code}.` : phrase;
    const text = code === 'UNIQUE_VIOLATION' ? concealedViolation : otherText;
    return new StoreError(code, text, Object.fromEntries(kept));
  }
}

/** The refused items of a bulk write are part of a successful result, so the engine does not audit them. */
function countRefusedItems(result: unknown): number {
  const { results, failed = [] } = result as Partial<
    Record<'results' | 'failed', readonly BatchItemResult[]>
  >;
  return (results ?? failed).filter((item) => 'error' in item && item.error.code === 'FORBIDDEN')
    .length;
}
