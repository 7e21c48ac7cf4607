/** Takes in the results that a gateway reads when a feed has started, which save the client a request. */
import { canonicalStringify } from '@apollo/client/utilities';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { ListState } from '../../sync/list-state.ts';
import { applyReread } from '../../sync/pages.ts';
import type { RecordState } from '../../sync/record-state.ts';
import { isEnough } from '../../sync/rereads.ts';
import type { Follower } from '../../sync/source.ts';
import { withoutComputed } from '../data/computed-values.ts';
import { membersOf, revisionOf, type Values } from '../schema/catalog.ts';
import type { ModelList } from '../schema/list-spec.ts';
import type { ModelHost } from './model-host.ts';
import { distinctSites, fieldOf, type Part } from './parts.ts';

export interface FollowedPart extends Part {
  readonly follower: Follower<Values>;
}

type Records = ReadonlySet<RecordState<Values>>;

/** A gateway's limit. */
const maxHeld = 5_000;

/** The records that the client held of some parts when it subscribed. */
export class FeedStart {
  /** By fingerprint. A gateway sends that in place of a record that is still the same. */
  readonly held = new Map<string, Values>();
  readonly #models: ModelHost;
  readonly #sentAt: number;

  constructor(models: ModelHost, parts: readonly FollowedPart[]) {
    const { data } = models;
    this.#models = models;
    this.#sentAt = data.tick();
    const records = parts.flatMap(({ follower }) =>
      follower instanceof ListState
        ? data.confirmedRows(follower).map(({ id }) => data.record(follower.collection, id))
        : follower,
    );
    for (const { value } of new Set(records.slice(0, maxHeld)))
      if (value) this.held.set(fingerprintOf(value), value);
  }

  /** Takes in the results of one message. A gateway has read its summaries before its records. */
  accept(results: readonly { part: FollowedPart; result: unknown }[]): void {
    const unchanged = new Set<RecordState<Values>>();
    for (const { part, result } of results) {
      const edges = membersOf(result)['edges'] as Values[] | undefined;
      for (const sent of part.spec ? (edges ?? []).map(({ node }) => node) : [result]) {
        const id = this.held.get(sent as string)?.['id'] as string | undefined;
        if (id !== undefined) unchanged.add(this.#models.data.record(part.model.name, id));
      }
    }
    for (const { part, result } of results) this.#acceptPart(part, result, unchanged);
  }

  /**
   * Treats a part's result as a quorum read that started now, since the feed reports every later change. If the client
   * has learned something that may be newer, it ignores the result, and the engine reads the part.
   */
  #acceptPart(part: FollowedPart, result: unknown, unchanged: Records): void {
    const { follower } = part;
    const { data, demand } = this.#models;
    const restore = (sent: unknown) => (typeof sent === 'string' ? this.held.get(sent) : sent);
    if (!(follower instanceof ListState)) {
      if (!this.#isOvertaken(follower, restore(result))) this.#take(part, restore(result));
    } else if (follower.error || follower.outdatedAt > this.#sentAt) return;
    else if (follower.spec.isSummary) {
      const servesAll = distinctSites([part, ...demand.sitesOf(follower)]).length === 1;
      // A first count must name the pending writes, because no earlier one could stand in for it.
      if (servesAll && follower.edge) this.#take(part, result, follower, unchanged);
    } else {
      const { edges: sent, pageInfo } = result as { edges: Values[]; pageInfo: unknown };
      const edges = sent.map(({ cursor, node }) => ({ cursor, node: restore(node) }));
      const rows = new Map(edges.map(({ node }) => [membersOf(node)['id'], node]));
      const isOvertaken = (record: RecordState<Values>) =>
        (rows.has(record.id) || follower.positionOf(record.value)) &&
        this.#isOvertaken(record, rows.get(record.id));
      if (!data.candidatesOf(follower).some(isOvertaken))
        this.#take(part, { edges, pageInfo }, follower);
    }
  }

  #isOvertaken({ value, changedAt, doubtedAt }: RecordState<Values>, read: unknown): boolean {
    const differs = revisionOf(value) !== revisionOf(read);
    return doubtedAt > this.#sentAt || (differs && changedAt > this.#sentAt);
  }

  #take(part: Part, result: unknown, list?: ModelList, unchanged?: Records): void {
    const { data } = this.#models;
    const last = list?.edge && data.confirmedRows(list).at(-1);
    const startedAt = data.tick();
    const request = { ...part.request, fields: [fieldOf(part, 0)] };
    this.#models.accept(
      request,
      { data: { p0: result } },
      {
        kind: 'quorum',
        unchanged,
        // A count needs the true time, to find the writes that overlapped it.
        startedAt: list?.spec.isSummary ? this.#sentAt : startedAt,
        ...(list && { listOf: () => list }),
        onPage(owner, page) {
          if (page.hasMore && !isEnough(owner, page, last)) return;
          owner.readAtMs = Date.now();
          applyReread(data, owner, { ...page, startedAt });
        },
      },
    );
  }
}

function fingerprintOf(record: Values): string {
  return bytesToHex(sha256(utf8ToBytes(canonicalStringify(withoutComputed(record))))).slice(0, 24);
}
