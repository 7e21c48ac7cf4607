import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { parse, print } from 'graphql';
import { asError, hasCode, wroteNothing } from '../../errors.ts';
import type { Api } from '../../endpoints.ts';
import { extensionOf, isUntrusted, lacksExtension } from '../../links/extension.ts';
import { hasNetwork } from '../../network.ts';
import { isTemporaryFailure, keepsInput } from '../../outbox/resending.ts';
import { sameJson } from '../../sync/json.ts';
import { Queue, withResolvers, type QueueDeps } from '../../sync/queue.ts';
import type { RecordEdit } from '../data/edits.ts';
import type { Response } from '../data/response-reader.ts';
import type { Request } from '../documents/selections.ts';
import { errorsOf, exchange, isDocumentRefused } from '../exchange.ts';
import { keyspaceOf, membersOf, revisionOf, type Values } from '../schema/catalog.ts';
import type { UserModels } from '../user-models.ts';
import { amendCreation, updatesOf } from './amend-creation.ts';
import {
  afterPartialWrite,
  joinResponses,
  openFailure,
  outcomesOf,
  refusalsIn,
  settle,
  unqueuedError,
  withOutcomes,
  withoutSettled,
  withUnseenRefusals,
} from './batch-results.ts';
import { combineUpdates } from './combine.ts';
import { planLateRepeat } from './late-repeats.ts';
import { ownRequest, sendEither } from './own-request.ts';
import {
  editsOf,
  isNewer,
  isQueueable,
  mutationFormat,
  planMutation,
  typedFieldsOf,
  writtenFields,
  type PendingMutation,
  type Update,
} from './pending-mutation.ts';
import { withoutReadOnlyMembers, withoutTypenames } from './read-only-members.ts';
import {
  correctionOf,
  draftIdsOf,
  fitIds,
  reachableEdits,
  refusesChosenId,
  renamed,
  type Fitted,
  type Renaming,
} from './record-ids.ts';
import { SendOrder, waitsAlone } from './send-order.ts';

/** The options that a typed mutation takes in its `context`. */
export interface MutationContext {
  /**
   * Whether the mutation is optimistic and queued.
   *
   * @default true
   */
  readonly outbox?: boolean;
  /**
   * Receives the ID of each record that a queued mutation creates, without waiting for a gateway. It is called again
   * if the ID has to change.
   *
   * @example
   * createBoard({ variables: { input }, context: { onRecordId: setBoardId } });
   */
  readonly onRecordId?: (id: string, details: { model: string; replaces?: string }) => void;
  /**
   * Random UUIDs that stand for new records, so that one field can refer to the record that an earlier field creates.
   * Pass each as its record's `input.id`. If the model has `@generated` IDs or `partitionBy`, the client replaces it
   * everywhere.
   *
   * @example
   * const boardId = crypto.randomUUID();
   * createBoardWithTask({ variables: { boardId }, context: { draftIds: [boardId] } });
   */
  readonly draftIds?: readonly string[];
}

/** A mutation that the application has just made. */
export interface MutationCall {
  readonly request: Request;
  readonly context: Values;
  /** Sends the request unchanged, in case its fields turn out to be custom ones. */
  readonly sendDirectly: () => Promise<Response>;
}

/** The callers of a mutation of this tab. A restored mutation has none. */
interface Callers {
  readonly first: MutationCall;
  /** One for each part. A part that is sent alone settles before its mutation leaves the queue. */
  readonly parts: ReturnType<typeof withResolvers<Response>>[];
  /** Set before the first request. From then on, no update may join the mutation. */
  isSealed: boolean;
}

/** Bounds the stored form of a mutation, which holds all of its parts. */
const maxParts = 100;

/** Adapts the queue to typed mutations. They are shown immediately, and sent in the order of `SendOrder`. */
export class ModelWrites {
  readonly queue: Queue<PendingMutation, Response>;
  readonly #deps: QueueDeps;
  readonly #models: UserModels;
  readonly #callers = new WeakMap<PendingMutation, Callers>();
  readonly #custom = new WeakSet<PendingMutation>();
  /** The mutations whose latest attempt started while an earlier one was queued. */
  readonly #passing = new WeakSet<PendingMutation>();
  /** The error that led to each amendment. It stands if no trusted document can send the amended creation. */
  readonly #amendedAfter = new WeakMap<PendingMutation, Error>();
  /** The IDs that have changed after the application saw them. It may still hold the old ones. */
  readonly #renamings: Renaming[] = [];
  /** The joined responses of each batch that still has records to retry. */
  readonly #partial = new WeakMap<PendingMutation, Response>();
  readonly #order: SendOrder;

  constructor(deps: QueueDeps, models: UserModels) {
    this.#deps = deps;
    this.#models = models;
    this.#order = new SendOrder({
      writes: () => this.queue.writes,
      recordOf: ({ model, id }) =>
        models.catalog.model(model) && { value: models.data.peek(model, id)?.value },
    });
    this.queue = new Queue<PendingMutation, Response>(deps, models.transport, {
      format: mutationFormat,
      mustFollow: (mutation, earlier) => this.#order.mustFollow(mutation, earlier),
      send: (mutation) => this.#send(mutation),
      yieldsTurn: (error, mutation) => {
        const yields = this.#mustWaitForEarlier(error, mutation);
        if (yields) this.#order.defer(mutation);
        return yields;
      },
      isTemporary: (error, mutation) => {
        if (mutation.hasFilter && CombinedGraphQLErrors.is(error)) return false;
        const isTemporary = this.#isTemporary(error, mutation);
        if (isTemporary) this.failFiltered(error);
        return isTemporary && !mutation.hasFilter;
      },
      onRestored: () => this.#show(),
      onRemoved: (mutation, error) => {
        if (error && !this.#custom.has(mutation)) this.#noteRejection(editsOf(mutation), error);
        this.#show();
      },
    });
  }

  /** Resolves to the gateway's response. Rejects with CombinedGraphQLErrors if that has no data. */
  add(call: MutationCall): Promise<Response> {
    const { request, context } = call;
    const planned = this.#plan(call);
    const joined = this.#join(planned, call);
    if (joined) return joined;
    const refusal = this.queue.refusal({});
    if (refusal) return Promise.reject(refusal);
    const isBlocked = this.#deps.outbox.state.isOffline && this.queue.writes.length > 0;
    if (planned.hasFilter && (isBlocked || !hasNetwork()))
      return Promise.reject(unqueuedError(planned));
    const mutation = isQueueable(this.#models.catalog, request)
      ? planned
      : { ...planned, original: { text: print(request.query), variables: request.variables } };
    const part = withResolvers<Response>();
    this.#callers.set(mutation, { first: call, parts: [part], isSealed: false });
    this.queue.add(mutation).then(part.resolve, part.reject);
    this.#show();
    for (const { kind, model, id } of mutation.edits)
      if (kind === 'create' || kind === 'upsert') reportId(context, id, { model });
    return part.outcome;
  }

  /** Fails the mutations with `where`, which would otherwise have to wait for a gateway or for their user. */
  failFiltered(cause?: unknown): void {
    for (const mutation of this.queue.writes)
      if (mutation.hasFilter) this.queue.fail(mutation, unqueuedError(mutation, cause));
  }

  #plan({ request, context }: MutationCall): PendingMutation {
    const models = this.#models;
    const current = { ...request, variables: renamed(request.variables, this.#renamings) };
    const variables = withoutReadOnlyMembers(models, current);
    const draftIds = renamed(draftIdsOf(context), this.#renamings);
    const planned = planMutation({ ...request, variables }, context['headers'], draftIds);
    if (this.queue.writes.some(isNewer)) planned.followsNewer = true;
    const typed = typedFieldsOf(models, request);
    if (writtenFields(request).some(({ args }, at) => typed[at] && args['where']))
      planned.hasFilter = true;
    // With a custom field, the mutation is sent once and unchanged, so its effect cannot be predicted.
    if (typed.includes(false)) planned.edits = [];
    const fitted = fitIds(models.catalog, models.author.id, planned);
    // The second pass reaches the IDs that are literals of the document.
    const renamings = [...this.#renamings, ...(fitted?.renamings ?? [])];
    this.#renamings.push(
      ...(fitted?.renamings ?? []).filter(({ from }) => draftIds.includes(from)),
    );
    return renamed(
      { ...planned, ...fitted?.request, ...(models.api === 'app' && { api: models.api }) },
      renamings,
    );
  }

  /** Adds an update to the last mutation if that has to wait anyway. Passing other mutations could change their effect. */
  #join(next: PendingMutation, { context }: MutationCall): Promise<Response> | undefined {
    const last = next.hasBatch ? undefined : this.#joinable();
    const callers = last && this.#callers.get(last);
    if (!callers || callers.isSealed || callers.parts.length >= maxParts) return undefined;
    if (!sameContext(callers.first.context, context)) return undefined;
    const model = this.#models.catalog.model(next.edits[0]?.model ?? '');
    // A combination has renamed its variables, so its first part stands for it.
    const first = { ...(last.parts?.[0] ?? updateOf(last)), edits: last.edits };
    const combined = model && combineUpdates(model, first, next);
    if (!combined) return undefined;
    last.parts = [...(last.parts ?? [updateOf(last)]), updateOf(next)];
    Object.assign(last, combined);
    void this.queue.save(last);
    const part = withResolvers<Response>();
    callers.parts.push(part);
    this.queue.outcomeOf(last)?.then(part.resolve, part.reject);
    this.#show();
    return this.#deps.outbox.count(part.outcome);
  }

  /** Returns the last mutation, unless it is about to be sent. */
  #joinable(): PendingMutation | undefined {
    const { writes } = this.queue;
    const last = writes.at(-1);
    const waits = writes.length > 1 || this.#deps.outbox.state.isOffline;
    return waits &&
      !last?.original &&
      !last?.hasBatch &&
      !this.queue.refusal({ joinsAnother: true })
      ? last
      : undefined;
  }

  #show(): void {
    this.#order.invalidate();
    this.#models.edits.replace(this.queue.writes.flatMap(editsOf).filter(({ model }) => model));
    this.#models.publish();
  }

  async #send(mutation: PendingMutation): Promise<() => Response> {
    const { source, transport } = this.#models;
    if (this.queue.writes[0] === mutation) this.#passing.delete(mutation);
    else this.#passing.add(mutation);
    // During an outage, read first: unlike a failed write, a failed read leaves no unknown outcome.
    const isOffline = this.#deps.outbox.state.isOffline || transport.seemsOffline;
    const { original } = mutation;
    const request = original && { query: parse(original.text), variables: original.variables };
    const seemsCustom = () =>
      request !== undefined &&
      ((mutation.edits.length === 0 && !mutation.hasFilter) ||
        !isQueueable(this.#models.catalog, request));
    const isUnknown = !source.current || source.hasExtension === undefined;
    if (isUnknown || seemsCustom() || (isOffline && mutation.uncertainSince === undefined))
      await source.refresh();
    const callers = this.#callers.get(mutation);
    if (callers) callers.isSealed = true;
    if (request && seemsCustom()) return this.#sendCustom(mutation, request);
    return this.#sendParts(mutation, callers).catch((error: unknown) => {
      throw this.#isRetried(error, mutation) ? error : afterPartialWrite(error, mutation);
    });
  }

  #isRetried(error: unknown, mutation: PendingMutation): boolean {
    return this.#isTemporary(error, mutation) || this.#mustWaitForEarlier(error, mutation);
  }

  #isTemporary(error: unknown, mutation: PendingMutation): boolean {
    if (this.#custom.has(mutation)) return false;
    // An older gateway that requires trusted documents takes neither form, so the write waits for an upgraded one.
    if (lacksExtension(error)) return true;
    return isTemporaryFailure(error, this.#deps.identity) || refusesChosenId(error, mutation);
  }

  /** A mutation that passed may be refused for lack of an earlier one, such as a membership that its rule needs. */
  #mustWaitForEarlier(error: unknown, mutation: PendingMutation): boolean {
    if (!this.#passing.has(mutation) || this.#custom.has(mutation)) return false;
    if (this.#isTemporary(error, mutation))
      return this.#order.isStalled(mutation) && this.#order.isSurplus(mutation);
    // No write to another record can make an invalid request valid.
    const isInvalid = hasCode(error, 'BAD_USER_INPUT') || wasRefused(error);
    return CombinedGraphQLErrors.is(error) && !isInvalid;
  }

  #stall(mutation: PendingMutation): void {
    if (this.#order.isStalled(mutation)) return;
    this.#order.stall(mutation);
    this.queue.reconsider();
  }

  /** Sends a mutation, and then any parts that have to be sent one by one. */
  async #sendParts(
    mutation: PendingMutation,
    callers: Callers | undefined,
  ): Promise<() => Response> {
    for (;;) {
      try {
        const apply = await this.#sendPlanned(mutation);
        if (!mutation.rest?.length) return apply;
        const response = apply();
        callers?.parts.shift()?.resolve(response);
      } catch (error) {
        if (!this.#failPart(mutation, error)) throw error;
      }
      const [next, ...rest] = mutation.parts ?? mutation.rest ?? [];
      Object.assign(mutation, next, { parts: undefined, rest, uncertainSince: undefined });
      this.#show();
    }
  }

  /** Returns false if the error concerns the whole mutation. Otherwise, its next part is sent alone. */
  #failPart(mutation: PendingMutation, error: unknown): boolean {
    if (!(error instanceof Error) || this.#isRetried(error, mutation)) return false;
    if (!this.queue.outcomeOf(mutation)) return false;
    // One update may be invalid, or a rule may allow only the single steps.
    if (mutation.parts) return mutation.uncertainSince === undefined;
    if (!mutation.rest?.length) return false;
    this.#noteRejection(mutation.edits, error);
    const caller = this.#callers.get(mutation)?.parts.shift();
    if (caller) caller.reject(error);
    else this.#deps.outbox.report(error);
    return true;
  }

  /** Sends a mutation, and repeats it if a gateway corrects an ID, a later update amends it, or a push made it invalid. */
  async #sendPlanned(mutation: PendingMutation): Promise<() => Response> {
    const models = this.#models;
    const amendments = new Set<number>();
    let reachable = Infinity;
    for (let corrections = 0; ;) {
      const { catalog } = models;
      const fitted = fitIds(catalog, models.author.id, mutation);
      if (fitted) await this.#changeIds(mutation, fitted, reachable);
      reachable = Infinity;
      try {
        return await this.#transmit(mutation);
      } catch (error) {
        if (waitsAlone(error)) this.#stall(mutation);
        const correction = correctionOf(error, mutation);
        // A gateway corrects one field at a time.
        if (correction && corrections++ < mutation.edits.length) {
          models.author.correct(correction.user);
          reachable = reachableEdits(correction, mutation);
          const corrected = { request: mutation, renamings: correction.renamings };
          await this.#changeIds(mutation, corrected, reachable);
          continue;
        }
        if (this.#amend(mutation, error, amendments)) continue;
        const isIdRefused = refusesChosenId(error, mutation);
        if (!isIdRefused && !refusesDocument(error)) throw error;
        await models.source.refresh();
        if (models.catalog !== catalog) continue;
        const { api = 'main' } = mutation;
        // The application has changed its endpoint since it queued the mutation, whose names may have a prefix.
        if (!isIdRefused && api !== models.api) return this.#transmit(mutation, api);
        // A push changes a model's keyspace before it publishes the models.
        if (isIdRefused) this.#stall(mutation);
        throw error;
      }
    }
  }

  /** Takes a refused creation's invalid fields from the first later update that sets one. `used` has their positions. */
  #amend(mutation: PendingMutation, error: unknown, used: Set<number>): boolean {
    if (mutation.uncertainSince !== undefined) return false;
    const { writes } = this.queue;
    const updates = updatesOf(mutation, writes.slice(writes.indexOf(mutation) + 1));
    for (const [at, update] of updates.entries()) {
      const amended = !used.has(at) && amendCreation(this.#models.catalog, mutation, update, error);
      if (!amended) continue;
      used.add(at);
      this.#amendedAfter.set(mutation, asError(error));
      Object.assign(mutation, amended);
      this.#show();
      return true;
    }
    return false;
  }

  /**
   * Gives a mutation's records their new IDs, also in the mutations that name them. Those have not been sent. No attempt
   * has applied more than the first `reachable` edits.
   */
  async #changeIds(
    mutation: PendingMutation,
    { request, renamings }: Fitted,
    reachable: number,
  ): Promise<void> {
    const doubtful =
      mutation.uncertainSince === undefined ? [] : mutation.edits.slice(0, reachable);
    for (const renaming of renamings)
      if (doubtful.some(({ id }) => id === renaming.from)) await this.#checkUnapplied(renaming);
    this.#renamings.push(...renamings);
    const rename = (target: PendingMutation, { text, variables }: Fitted['request']): boolean => {
      const { source, edits, parts, rest } = target;
      const before = { text, variables, source, edits, parts, rest };
      const after = renamed(before, renamings);
      Object.assign(target, after);
      return after !== before;
    };
    const dependents = this.queue.writes.filter(
      (other) => other !== mutation && other.uncertainSince === undefined && rename(other, other),
    );
    rename(mutation, request);
    this.#show();
    for (const { model, from, to } of renamings)
      reportId(this.#callers.get(mutation)?.first.context, to, { model, replaces: from });
    // The creation is stored last. If the page closes before that, the next one arrives at the same IDs.
    await Promise.all(dependents.map((other) => this.queue.save(other)));
  }

  /** Throws if an attempt with an unknown outcome may have created the record. Another ID would create it twice. */
  async #checkUnapplied({ model, from: id }: Renaming): Promise<void> {
    const { catalog, transport, user } = this.#models;
    if (catalog.model(model)?.shape.derivedFrom) return;
    const field = catalog.model(model)?.names.one;
    const query = parse(
      `query QuorateExists($id: ID!) { record: ${field}(id: $id, consistency: ALL) { id } }`,
    );
    const data = await transport.request(query, { id }).catch((error: unknown) => {
      if (isTemporaryFailure(error, this.#deps.identity)) throw error;
    });
    const { record } = membersOf(data);
    // A USER also gets null for a record that the rules hide.
    if (record === null && user.isRestricted === false) return;
    throw new Error(
      `An earlier attempt ${record ? 'created' : 'may have created'} the ${model} "${id}", but its response was lost. The mutation was not repeated, because the record would now get another ID.`,
    );
  }

  /** The catalog does not describe the response of `otherApi`, so only the feeds bring that write's result. */
  #transmit(mutation: PendingMutation, otherApi?: Api): Promise<() => Response> {
    const models = this.#models;
    const { catalog, data, transport } = models;
    const { headers, isTransaction } = mutation;
    const edits = mutation.edits.filter(({ isSettled }) => !isSettled);
    const isFirst = mutation.uncertainSince === undefined;
    if (isFirst) {
      models.edits.pinCounters(edits);
      for (const edit of edits) edit.revision = revisionOf(data.peek(edit.model, edit.id)?.value);
    }
    const query = withOutcomes(catalog, parse(mutation.text));
    const variables = withoutTypenames(catalog, { query, variables: mutation.variables });
    const fields = writtenFields({ query, variables });
    let isAtomic = isTransaction || fields.length === 1;
    let hasResults = false;
    return this.queue.transmit(mutation, {
      planLateRepeat: (first) => planLateRepeat(models, this.#deps.identity, mutation, first),
      send: async ({ quorateOnRetry, quorateRetryUntilMs }, late) => {
        const startedAt = data.tick();
        // A repeated `where` no longer returns the records that have stopped matching.
        let lacksResults = false;
        const context = {
          headers,
          ...this.#callers.get(mutation)?.first.context,
          quorateOnRetry: (error: unknown) => {
            quorateOnRetry(error);
            lacksResults = mutation.hasFilter === true;
            if (waitsAlone(error)) this.#stall(mutation);
          },
          quorateRetryUntilMs,
          quorateApi: otherApi,
          quorateIsRepeatable: true,
        };
        const stored = { query, variables };
        const forms = {
          stored,
          own: ownRequest(stored, mutation),
          hasExtension: models.source.hasExtension === true,
        };
        const response = await sendEither(forms, (form) => {
          let request = withoutSettled(form, mutation.edits);
          if (late) request = { ...request, extension: { ...request.extension, ...late } };
          return exchange(transport, otherApi ? request : models.extend(request), context);
        });
        const cause = isUntrusted(response) ? this.#amendedAfter.get(mutation) : undefined;
        if (!response.data) throw cause ?? errorsOf(response);
        hasResults = true;
        if (mutation.hasBatch && response.errors?.length) lacksResults = true;
        const outcomes = outcomesOf(
          response,
          mutation.edits,
          (error) => !mutation.hasFilter && this.#isRetried(error, mutation),
        );
        const apply = (): Response => {
          if (!otherApi && extensionOf(response))
            models.accept(stored, response, { kind: 'write', startedAt });
          if (!otherApi && (lacksResults || !extensionOf(response))) transport.refetchQueries();
          settle(outcomes, (edit, error) => this.#noteRejection([edit], error));
          return joinResponses(stored, this.#partial.get(mutation), response);
        };
        const failure = openFailure(outcomes);
        if (!failure) return () => this.#report(mutation, stored, apply());
        this.#partial.set(mutation, apply());
        this.#show();
        // Without the extension, the next attempt repeats the records that have been written.
        isAtomic &&= extensionOf(response) !== undefined;
        await this.queue.save(mutation);
        throw failure;
      },
      // Without `@transaction`, the fields before the one that failed have been applied.
      wroteNothing: (error) =>
        wasRefused(error) ||
        (wroteNothing(error) && (isAtomic || (!hasResults && stoppedAt(fields[0]?.key, error)))),
      onUnapplied() {
        for (const edit of edits) edit.counters = undefined;
      },
    });
  }

  /** The outbox reports refused records too, because the caller may be gone or may only wait for a rejection. */
  #report({ edits }: PendingMutation, request: Request, response: Response): Response {
    const errors = edits.flatMap(({ error }) => error ?? []);
    if (errors.length > 0) this.#deps.outbox.report(errorsOf({ errors }));
    return withUnseenRefusals(this.#models.catalog, request, response);
  }

  /** A custom mutation has no idempotency key, so it gets a single attempt. */
  async #sendCustom(mutation: PendingMutation, request: Request): Promise<() => Response> {
    this.#custom.add(mutation);
    if (mutation.uncertainSince !== undefined)
      throw new Error(
        'A page closed before its custom mutation returned, so it may have been applied. Check its effect before you send it again.',
      );
    const { headers, api = 'main' } = mutation;
    const send = async (): Promise<Response> => {
      const call = this.#callers.get(mutation)?.first;
      if (call) return call.sendDirectly();
      const sent = mutation.hasBatch ? this.#models.extend(request) : request;
      const response = await exchange(this.#models.transport, sent, {
        headers,
        quorateApi: api,
      });
      if (!response.data) throw errorsOf(response);
      const errors = refusalsIn(response);
      if (errors.length > 0) throw errorsOf({ errors });
      return response;
    };
    const response = await this.queue.transmit(mutation, { send, wroteNothing });
    return () => response;
  }

  /** Rereads the records, which may be gone or partly written, and hands unsaved input to the outbox. */
  #noteRejection(edits: readonly RecordEdit[], error: Error): void {
    const { data, catalog, isActive } = this.#models;
    for (const { kind, model: name, id: key, input } of edits) {
      const model = catalog.model(name);
      const keyspace = model ? keyspaceOf(model) : name;
      if (isActive && model) data.doubt(data.record(name, key));
      const unsaved = kind === 'delete' ? undefined : input;
      // The component that made the mutation tends to unmount with the data.
      if (keepsInput(error)) this.#deps.outbox.reportDenied({ keyspace, key, error, unsaved });
    }
  }
}

function updateOf({ text, variables, source, edits }: PendingMutation): Update {
  return { text, variables, source, edits };
}

/** Runs the application's function in its own microtask, so that its exception cannot fail the mutation. */
function reportId(
  context: MutationContext | undefined,
  ...args: Parameters<NonNullable<MutationContext['onRecordId']>>
): void {
  const onRecordId = context?.onRecordId;
  if (onRecordId) queueMicrotask(() => onRecordId(...args));
}

/** Returns whether a gateway refused a request before it ran any field, as it does for invalid variables. */
function wasRefused(error: unknown): boolean {
  const codes: unknown[] = ['GRAPHQL_VALIDATION_FAILED', 'BAD_USER_INPUT'];
  return (
    CombinedGraphQLErrors.is(error) &&
    error.errors.every(({ path, extensions }) => !path && codes.includes(extensions?.['code']))
  );
}

/** Returns whether a mutation failed before or in the root field with this response key, so that no later one ran. */
function stoppedAt(key: string | undefined, error: unknown): boolean {
  const errors = CombinedGraphQLErrors.is(error) ? error.errors : [];
  return errors.every(({ path }) => !path || (path.length === 1 && path[0] === key));
}

function refusesDocument(error: unknown): boolean {
  return CombinedGraphQLErrors.is(error) && isDocumentRefused(error);
}

/** Compares the parts of two contexts that reach a gateway. */
function sameContext(a: Values, b: Values): boolean {
  return ['headers', 'fetchOptions', 'http', 'uri', 'credentials'].every((name) =>
    sameJson(membersOf(a)[name], membersOf(b)[name]),
  );
}
