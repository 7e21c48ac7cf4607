import type { ChangeEvent } from '../../feed/change-event.ts';
import type { Index } from '../../service/indexes/index-record.ts';
import type { PushedSchema } from '../../service/schemas/schema-records.ts';
import type { WritePlans } from '../../service/schemas/write-plan.ts';
import type { RangeResult } from '../../service/store.ts';
import type { ApiKey } from '../../tenancy/api-keys.ts';
import type { LeadersView } from '../../topology/leaders/leader-administration.ts';

export type RangeEdge = RangeResult['edges'][number];

export type LeaderView = LeadersView['replicas'][number];

export interface CreatedKey {
  readonly apiKey: ApiKey;
  readonly secret: string;
}

export type IndexView = Index & { readonly keyspace: string };

export type PushedSchemaView = PushedSchema & WritePlans;

export type EntryChangedEvent = Extract<ChangeEvent, { __typename: 'EntryChanged' }>;

export type EntryLeftEvent = Extract<ChangeEvent, { __typename: 'EntryLeft' }>;
