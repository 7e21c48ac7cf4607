/** A client names the records that it is changing, and the response says how each summary has counted them. */
import { responsePathAsArray, type GraphQLResolveInfo } from 'graphql';
import type { Inclusion } from '../../../data/queries/query.ts';
import { isValidKey } from '../../../data/metadata/keyspaces/key-checks.ts';
import type { Call } from '../../../data/service/store.ts';
import { parseIdLists } from './members.ts';

/** IDs by keyspace. */
export type PendingIds = ReadonlyMap<string, ReadonlySet<string>>;

/** For each keyspace. A count on the replicas has to read each of them. */
const maxPendingIds = 100;

/** The response's `extensions.quorate.counted`. */
interface Counted {
  /** The IDs that the gateway has looked for, by keyspace. */
  readonly ids: Record<string, readonly string[]>;
  /** By the path of a `totalCount`, `aggregate` or `groups` field. One that has nothing to report is left out. */
  readonly fields: Record<string, Inclusion>;
}

type Reply = Record<string, unknown>;

/** Surplus and invalid IDs are dropped, because a queued mutation must not make the client's queries fail. */
export function parsePending(value: unknown): PendingIds {
  return new Map(
    parseIdLists('pending', value).map(([keyspace, ids]) => [
      keyspace,
      new Set(ids.slice(0, maxPendingIds).filter(isValidKey)),
    ]),
  );
}

export function reportIds(reply: Reply, keyspace: string, ids: ReadonlySet<string>): void {
  countedIn(reply).ids[keyspace] = [...ids];
}

/** Throws if the response becomes too large. */
export function reportField(
  reply: Reply,
  info: GraphQLResolveInfo,
  inclusion: Inclusion,
  call: Call,
): void {
  if (inclusion.records.length === 0 && !inclusion.sizes) return;
  const path = responsePathAsArray(info.path).join('.');
  call.responseSize?.add(path.length + JSON.stringify(inclusion).length);
  countedIn(reply).fields[path] = inclusion;
}

function countedIn(reply: Reply): Counted {
  return (reply['counted'] ??= { ids: {}, fields: {} }) as Counted;
}
