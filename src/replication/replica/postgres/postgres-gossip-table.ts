import type { Clock } from '../../../base/runtime/clock.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import type { CallOptions } from '../cell-ref.ts';
import type {
  GossipRow,
  GossipRequest,
  SizePage,
  SizeRequest,
  GossipTable,
} from '../gossip-table.ts';
import { Batcher } from './batching/batcher.ts';
import { exchangeNotes, tenantSizes } from './statements/gossip-statements.ts';
import type { SharedConnections } from './batching/shared-connections.ts';
import { alone } from './batching/call-kind.ts';

export interface PostgresGossipTableOptions {
  readonly id: string;
  readonly url: string;
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly connectMs: number;
  readonly shared?: SharedConnections;
}

export function postgresGossipTable(options: PostgresGossipTableOptions): GossipTable {
  const { id, url, clock, metrics, connectMs, shared } = options;
  const batcher = new Batcher({
    replica: id,
    clock,
    metrics,
    connections: 1,
    shared,
    maxBatchSize: 1,
    maxQueueSize: 1_000,
    connect: { url, clock, connectMs, lane: 'control' },
    // The data path runs the migrations. Until it has, calls here fail.
    prepare: () => Promise.resolve(),
    onConnected: () => Promise.resolve(),
    onWritten: () => undefined,
  });
  return {
    exchange: (request, { deadlineMs }: CallOptions) =>
      batcher.call(exchangeKind(request), undefined, deadlineMs),
    sizes: (request, { deadlineMs }: CallOptions) =>
      batcher.call(sizesKind(request), undefined, deadlineMs),
    close: () => batcher.close(),
  };
}

function exchangeKind({ gateway, rows, keys, maxAgeMs }: GossipRequest) {
  return alone({
    name: 'exchange_notes',
    statement: exchangeNotes,
    writes: true,
    values: [
      gateway,
      rows.map(({ key }) => key),
      rows.map(({ payload }) => payload),
      keys,
      maxAgeMs,
    ],
    reply: (result): readonly GossipRow[] =>
      result.map(([key, from, payload, ageMs]) => ({
        key: String(key),
        gateway: String(from),
        payload: String(payload),
        ageMs: Number(ageMs),
      })),
  });
}

function sizesKind({ tenant, after, limit }: SizeRequest) {
  return alone({
    name: 'tenant_sizes',
    statement: tenantSizes,
    values: [tenant, after?.storageName ?? '', after?.key ?? '', limit],
    reply: (rows): SizePage => {
      const found = rows.map(([storageName, keys, bytes, last, scanned]) => ({
        size: { storageName: String(storageName), keys: Number(keys), bytes: Number(bytes) },
        key: String(last),
        scanned: Number(scanned),
      }));
      const scanned = found.reduce((sum, entry) => sum + entry.scanned, 0);
      const end = found.at(-1);
      const last =
        end && scanned >= limit ? { storageName: end.size.storageName, key: end.key } : undefined;
      return { sizes: found.map(({ size }) => size), last };
    },
  });
}
