import { hash } from 'node:crypto';
import { decodeCell } from '../../src/replication/causality/cell-codec.ts';
import { pastOf, visibleVersions, type Cell } from '../../src/replication/causality/cell.ts';
import { PI } from '../../src/replication/causality/dot.ts';
import { covers } from '../../src/replication/causality/version-vector.ts';
import type { Operation } from '../simulation/history.ts';
import type { Offered } from '../simulation/checkers/last-write-wins.ts';
import type { FinalState } from '../simulation/checkers/siblings.ts';
import type { TestCluster } from '../support/cluster.ts';
import { tenant } from './gateways.ts';
import { historyKey } from './groups.ts';

interface Row {
  readonly key: string;
  readonly siblings: string;
  readonly context: string;
  readonly outcomes: string;
}

/** A cell from a replica's change log. */
export interface Logged {
  readonly place: string;
  readonly cell: Cell;
}

/** Returns every replica's exact cells for the given keys. */
export async function finalState(
  cluster: TestCluster,
  keyspace: string,
  places: ReadonlySet<string>,
): Promise<FinalState> {
  const sql =
    'select key, siblings, context, outcomes from cells where tenant = $1 and keyspace = $2 and digest <> 0';
  const held = await Promise.all(
    cluster.replicas.map(async ({ id }) => {
      const rows = await cluster.query<Row>(id, sql, [tenant, keyspace]);
      const cells = rows.flatMap((row) => {
        const place = historyKey(keyspace, row.key);
        return places.has(place) ? [[place, stateOf(row)] as const] : [];
      });
      return [id, new Map(cells)] as const;
    }),
  );
  return new Map(held);
}

/** Decodes the outcome records too, because they decide which attempts of a retried write are visible. */
function stateOf(row: Row): { text: string; values: readonly number[] } {
  return { text: `${row.siblings} ${row.context}`, values: valuesIn(decodeCell(row)) };
}

function valuesIn(cell: Cell): readonly number[] {
  return visibleVersions(cell).flatMap(({ value }) => (value === null ? [] : [Number(value)]));
}

/** Returns every cell in the replicas' change logs for a keyspace. */
export async function everStored(
  cluster: TestCluster,
  keyspace: string,
): Promise<readonly Logged[]> {
  const sql =
    'select key, siblings, context, outcomes from changes where tenant = $1 and keyspace = $2';
  const logs = await Promise.all(
    cluster.replicas.map(({ id }) => cluster.query<Row>(id, sql, [tenant, keyspace])),
  );
  return logs
    .flat()
    .map((row) => ({ place: historyKey(keyspace, row.key), cell: decodeCell(row) }));
}

/** Converts logged LWW cells to the checker's format. */
export function offeredVersions(logged: readonly Logged[]): readonly Offered[] {
  return logged.flatMap(({ place, cell }) => {
    const [version] = cell.siblings;
    if (!version) return [];
    const { actor: gateway, counter: clockUs } = version.dot;
    const value = version.value === null ? undefined : Number(version.value);
    const valueHash = hash('sha1', version.value ?? '').slice(0, 8);
    return [{ key: place, value, clockUs, gateway, valueHash, stored: true }];
  });
}

/**
 * Returns values that consensus read and replaced: some replica stored a consensus version whose context covers their
 * dots. Also includes LINEARIZABLE writes that were batched with a concurrent one, because only the last write of a
 * round is stored.
 */
export function supersededByConsensus(
  logged: readonly Logged[],
  operations: readonly Operation[],
): ReadonlySet<number> {
  const superseded = new Set<number>();
  const stored = new Set<number>();
  for (const cells of Map.groupBy(logged, ({ place }) => place).values()) {
    const dots = cells.flatMap(({ cell }) =>
      cell.siblings.flatMap(({ dot, value }) =>
        value === null ? [] : [{ dot, value: Number(value) }],
      ),
    );
    const dotsOf = Map.groupBy(dots, ({ value }) => value);
    for (const { cell } of cells) {
      if (!cell.siblings.some(({ dot }) => dot.actor === PI)) continue;
      const here = new Set(valuesIn(cell));
      for (const [value, own] of dotsOf) {
        if (!here.has(value) && own.some(({ dot }) => covers(pastOf(cell), dot)))
          superseded.add(value);
      }
    }
    for (const value of dotsOf.keys()) stored.add(value);
  }
  const decided = operations.filter(({ op, level, status }) => {
    return op !== 'read' && level === 'LINEARIZABLE' && status !== 'fail';
  });
  for (const item of decided) {
    if (typeof item.value !== 'number' || stored.has(item.value)) continue;
    const isRival = (other: Operation): boolean =>
      other !== item &&
      other.key === item.key &&
      other.start < (item.end ?? Infinity) &&
      item.start < (other.end ?? Infinity) &&
      (typeof other.value !== 'number' || stored.has(other.value));
    if (decided.some(isRival)) superseded.add(item.value);
  }
  return superseded;
}
