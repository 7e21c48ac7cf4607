// The entry point of `quorate/server`.
export { GraphQLError } from 'graphql';
export { ConfigError } from '../../base/config/config.ts';
export { StoreError, type ErrorCode } from '../../base/errors.ts';
export type { QuorateCaller, QuorateContext } from '../../api/graphql/extensions/context.ts';
export type {
  Extensions,
  ModelResolvers,
  QuorateResolver,
  QuorateResolvers,
} from '../../api/graphql/extensions/extensions.ts';
export type {
  BatchResult,
  ModelStore,
  QuorateModels,
  RecordMeta,
  RecordPage,
} from '../../api/graphql/extensions/store/models-api.ts';
export type {
  QuorateTriggers,
  RecordChange,
  TriggerContext,
} from '../../api/graphql/extensions/triggers.ts';
export type { ExactNumber } from '../../base/json/exact-values.ts';
export type {
  AwaitReplicationOptions,
  CallOptions,
  ChangesOptions,
  CompareAndSetOptions,
  ConsistencyLevel,
  DeleteManyOptions,
  DeleteOptions,
  DeleteRangeOptions,
  DocumentChange,
  Expectation,
  FindOptions,
  GetManyOptions,
  GetOptions,
  IncrementOptions,
  PutItem,
  PutManyOptions,
  PutOptions,
  QueryOptions,
  RangeOptions,
  ResolveWriteOptions,
  SnapshotOptions,
  SummarizeOptions,
  TransactionCheck,
  TransactionWrite,
  TransactOptions,
  UpdateOptions,
} from '../../api/graphql/extensions/store/options.ts';
export type {
  ChangeEvent,
  CompareAndSetResult,
  DeleteManyResult,
  DeleteRangeResult,
  Entry,
  FailedItem,
  GetManyResult,
  GetResult,
  Page,
  PutManyResult,
  QuorateStore,
  Receipt,
  Sibling,
  SummarizeResult,
  TransactResult,
  WriteResult,
  WrittenItem,
} from '../../api/graphql/extensions/store/store-api.ts';
export { createQuorate, type Quorate } from './create-quorate.ts';
export type { EmbeddedOptions, QuorateConfig, QuorateSettings } from './options.ts';
