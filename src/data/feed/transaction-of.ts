import { visibleVersions, type Cell } from '../../replication/causality/cell.ts';

/** Returns an event's `transaction` field. It is absent once the version has expired, which no transaction caused. */
export function transactionOf(cell: Cell, nowMs: number): { readonly transaction?: string } {
  const { transaction, expiresAtMs = Infinity } = visibleVersions(cell)[0] ?? {};
  return transaction === undefined || expiresAtMs <= nowMs ? {} : { transaction };
}
