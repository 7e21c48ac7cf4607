/** Reads the outcome of each record of a batch, and joins the responses of its attempts. */
import { parse, visit, type DocumentNode, type GraphQLFormattedError } from 'graphql';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { getMainDefinition } from '@apollo/client/utilities';
import { asError } from '../../errors.ts';
import type { RecordEdit } from '../data/edits.ts';
import { outcomeRowsOf, outcomesKey, type Response } from '../data/response-reader.ts';
import { named, type Request } from '../documents/selections.ts';
import { errorsOf } from '../exchange.ts';
import { besideRecord, membersOf, type ModelCatalog, type Values } from '../schema/catalog.ts';
import { isBatch, writtenFields, type PendingMutation } from './pending-mutation.ts';
import { textsIn } from './send-order.ts';

const errorFields = 'code message field fields { path message } retryable outcome retryAfterMs';

interface Outcome {
  readonly edit: RecordEdit;
  readonly error: GraphQLFormattedError | undefined;
}

interface Outcomes {
  readonly final: readonly Outcome[];
  /** The errors of the records that have to be sent again. */
  readonly open: readonly GraphQLFormattedError[];
}

/** Selects the outcomes in the stored form too, since a proxy may drop the extension that asks for them. */
export function withOutcomes(catalog: ModelCatalog, query: DocumentNode): DocumentNode {
  return visit(query, {
    Field: {
      leave(node) {
        const root = catalog.root('mutation', node.name.value);
        if (!root?.isBatch || !node.selectionSet || !isBatch(node)) return undefined;
        const names = ['index', 'id', 'error'].map(
          (one) => `${one}: ${besideRecord(root.model, one)}`,
        );
        const added = parse(`{ ${outcomesKey}: results { ${names.join()} { ${errorFields} } } }`);
        const selections = [node, getMainDefinition(added)].flatMap(
          (one) => one.selectionSet?.selections ?? [],
        );
        return { ...node, selectionSet: { ...node.selectionSet, selections } };
      },
    },
  });
}

/** Returns the positions in a payload, each with the error that a single write would have had. */
function rowsOf(key: string, payload: unknown) {
  return outcomeRowsOf(payload).map(({ index, id, error }) => {
    if (!error) return { index, error: undefined };
    const { message, ...details } = error;
    const given = Object.entries({ ...details, index, id }).filter(([, one]) => one !== null);
    return { index, error: { message, path: [key], extensions: Object.fromEntries(given) } };
  });
}

export function refusalsIn({ data }: Response): GraphQLFormattedError[] {
  return Object.entries(membersOf(data)).flatMap(([key, payload]) =>
    rowsOf(key, payload).flatMap(({ error }) => error ?? []),
  );
}

/** Leaves out the records that an earlier attempt has written, and refused ones that may only lack an open parent. */
export function outcomesOf(
  { data }: Response,
  edits: readonly RecordEdit[],
  isRetried: (error: Error) => boolean,
): Outcomes {
  const all = Object.entries(membersOf(data)).flatMap(([key, payload]) => {
    const own = edits.filter((edit) => edit.key === key);
    return rowsOf(key, payload).flatMap(({ index, error }) => {
      const edit = own[index];
      return edit && (!edit.isSettled || edit.error) ? { edit, error } : [];
    });
  });
  const open = all.filter(({ error }) => error && isRetried(errorsOf({ errors: [error] })));
  const waiting = new Set(open);
  const refused = all
    .filter((one) => one.error && !waiting.has(one))
    .map((one) => [one, new Set(textsIn(one.edit.input))] as const);
  for (const { edit } of waiting)
    for (const [one, texts] of refused) if (texts.has(edit.id)) waiting.add(one);
  return {
    final: all.filter((one) => !waiting.has(one)),
    open: open.flatMap(({ error }) => error ?? []),
  };
}

/** Returns the error that makes the queue send the open records again. */
export function openFailure({ open }: Outcomes): Error | undefined {
  return open.length > 0 ? errorsOf({ errors: open }) : undefined;
}

export function settle(
  { final }: Outcomes,
  onRefused: (edit: RecordEdit, error: Error) => void,
): void {
  for (const { edit, error } of final) {
    Object.assign(edit, { isSettled: true, error });
    if (error) onRefused(edit, errorsOf({ errors: [error] }));
  }
}

/** Limits each batch of a repeated request to its unsettled records. A gateway may have forgotten that it wrote the others. */
export function withoutSettled(request: Request, edits: readonly RecordEdit[]): Request {
  const keys = new Set(edits.flatMap(({ key = '', isSettled }) => (isSettled ? key : [])));
  if (keys.size === 0) return request;
  const writes = { ...membersOf(request.extension?.['writes']) };
  for (const key of keys) {
    const only = edits
      .filter((edit) => edit.key === key)
      .flatMap(({ isSettled }, at) => (isSettled ? [] : at));
    writes[key] = { ...membersOf(writes[key]), only };
  }
  return { ...request, extension: { writes } };
}

/** Returns the response that a single attempt would have had. */
export function joinResponses(
  request: Request,
  earlier: Response | undefined,
  last: Response,
): Response {
  if (!earlier) return last;
  const data = { ...membersOf(last.data) };
  for (const { key, node, fields } of writtenFields(request)) {
    if (!isBatch(node)) continue;
    const rows: { payload: Values; at: number; id: unknown; isWritten: boolean }[] = [];
    for (const payload of [membersOf(earlier.data)[key], data[key]].map(membersOf))
      for (const [at, { index, id, error }] of outcomeRowsOf(payload).entries())
        if (!rows[index]?.isWritten) rows[index] = { payload, at, id, isWritten: !error };
    const joined = { ...membersOf(data[key]) };
    for (const list of named(fields, 'results'))
      joined[list.key] = rows.flatMap(({ payload, at }) => membersOf(payload[list.key])[at]);
    const written = rows.filter(({ isWritten }) => isWritten).map(({ id }) => id);
    for (const count of named(fields, 'count')) joined[count.key] = new Set(written).size;
    for (const count of named(fields, 'errorCount'))
      joined[count.key] = rows.length - written.length;
    data[key] = joined;
  }
  return { ...last, data };
}

/** Adds the refusals that the application's document does not select to the response's errors. */
export function withUnseenRefusals(
  catalog: ModelCatalog,
  request: Request,
  response: Response,
): Response {
  const unseen = writtenFields(request).flatMap(({ key, name, fields }) => {
    const model = catalog.root('mutation', name)?.model;
    const errorName = model ? besideRecord(model, 'error') : 'error';
    const isSelected =
      named(fields, 'errorCount').length > 0 ||
      named(fields, 'results').some(
        (list) => list.key !== outcomesKey && named(list.fields, errorName).length > 0,
      );
    return isSelected
      ? []
      : rowsOf(key, membersOf(response.data)[key]).flatMap(({ error }) => error ?? []);
  });
  return unseen.length > 0
    ? { ...response, errors: [...(response.errors ?? []), ...unseen] }
    : response;
}

/** Keeps the failure of a later attempt from hiding what earlier ones have written or refused. */
export function afterPartialWrite(error: unknown, { edits }: PendingMutation): unknown {
  if (!edits.some(({ isSettled }) => isSettled)) return error;
  const writtenIds = edits.flatMap((edit) => (edit.isSettled && !edit.error ? edit.id : []));
  const partial = {
    message: `The batch failed after ${writtenIds.length} of its ${edits.length} records had been written.`,
    extensions: { writtenIds },
  };
  const causes = CombinedGraphQLErrors.is(error)
    ? error.errors
    : [{ message: asError(error).message }];
  return errorsOf({ errors: [partial, ...causes, ...edits.flatMap((edit) => edit.error ?? [])] });
}

export function unqueuedError({ uncertainSince }: PendingMutation, cause?: unknown): Error {
  const outcome =
    uncertainSince === undefined ? 'It has written nothing' : 'It may have been applied';
  return new Error(
    `The mutation cannot be completed now, and one with "where" is not queued, because other records may match later. ${outcome}. Try again, or pass "ids" to queue it.`,
    { cause },
  );
}
