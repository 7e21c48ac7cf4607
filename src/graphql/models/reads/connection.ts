import type { RecordShape } from '../../../models/model.ts';
import type { PageArguments } from '../../../service/indexes/index-api.ts';
import type { ClientReceipt, Page } from '../../../service/store.ts';
import { sourceOnly } from '../../execution/resolver-inputs.ts';
import { pageInfoOf } from '../../resolvers/entries.ts';
import { toRecord, type RecordOptions } from '../record.ts';
import type { Arguments } from './index-conditions.ts';

/** The source object of a model's connection type. */
export interface Connection {
  readonly page: Page;
  readonly nodes: readonly ReturnType<typeof toRecord>[];
  readonly receipt: ClientReceipt;
  readonly session: string | undefined;
}

/** `options.session` must cover the page. */
export function toConnection(shape: RecordShape, page: Page, options: RecordOptions): Connection {
  const nodes = page.edges.map(({ entry }) => toRecord(shape, entry, options));
  return { page, nodes, receipt: page.receipt, session: options.session };
}

export function pageArguments(args: Arguments): PageArguments {
  return {
    first: (args['first'] ?? undefined) as number | undefined,
    after: (args['after'] ?? undefined) as string | undefined,
    last: (args['last'] ?? undefined) as number | undefined,
    before: (args['before'] ?? undefined) as string | undefined,
  };
}

export const connectionResolvers = {
  edges: sourceOnly(({ page, nodes }: Connection) =>
    page.edges.map((edge, index) => ({ edge, node: nodes[index] })),
  ),
  pageInfo: sourceOnly(({ page }: Connection) => pageInfoOf(page)),
};

export const edgeResolvers = {
  // A cursor is signed only when it is read.
  cursor: sourceOnly(({ edge }: { edge: { cursor: string } }) => edge.cursor),
};
