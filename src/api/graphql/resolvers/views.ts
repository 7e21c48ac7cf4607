import type { ChangeEvent } from '../../../data/feed/change-event.ts';
import type { Index } from '../../../data/metadata/indexes/index-record.ts';
import type { PushedSchema } from '../../../data/schemas/pushes/schema-records.ts';
import type { WritePlans } from '../../../data/schemas/pushes/write-plan.ts';
import type { RangeResult } from '../../../data/service/store.ts';
import type { ApiKey } from '../../../security/tenancy/api-keys.ts';
import type { LeadersView } from '../../../data/topology/leaders/leader-administration.ts';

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
