import { intentOf, type Cell } from '../../../causality/cell.ts';
import { tokenOf } from '../../../placement/token.ts';
import type { IntentRequest, ListedIntent } from '../../intent-source.ts';
import { alone, type CallKind } from '../batching/call-kind.ts';
import type { Row } from '../connection/connection.ts';
import { listIntents } from '../statements/intent-statements.ts';

/** Encodes the column `cells.intent`. Every statement that can store a consensus version must set it. */
export function encodeIntent(cell: Cell): string | null {
  const intent = intentOf(cell);
  return intent ? `${intent.attemptUs} ${intent.transaction}` : null;
}

export function intentsKind({
  after,
  limit,
}: IntentRequest): CallKind<undefined, readonly ListedIntent[]> {
  const cursor = after ? [tokenOf(after.key), after.tenant, after.storageName, after.key] : [];
  return alone({
    name: 'list_intents',
    statement: listIntents(after !== undefined),
    values: [limit, ...cursor],
    reply: (rows) => rows.map(decodeRow),
  });
}

function decodeRow(row: Row): ListedIntent {
  const [tenant = '', storageName = '', key = '', intent = ''] = row as readonly string[];
  const space = intent.indexOf(' ');
  return {
    ref: { tenant, storageName, key },
    transaction: intent.slice(space + 1),
    attemptUs: Number(intent.slice(0, space)),
  };
}
