// The entry point of `quorate/server`.
export { GraphQLError } from 'graphql';
export { ConfigError } from '../config/config.ts';
export { StoreError, type ErrorCode } from '../errors.ts';
export type { QuorateCaller, QuorateContext } from '../graphql/extensions/context.ts';
export type {
  Extensions,
  QuorateResolver,
  QuorateResolvers,
} from '../graphql/extensions/extensions.ts';
export type { ExactNumber } from '../graphql/extensions/store/json.ts';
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
} from '../graphql/extensions/store/options.ts';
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
} from '../graphql/extensions/store/store-api.ts';
export { createQuorate, type Quorate } from './create-quorate.ts';
export type { EmbeddedOptions, QuorateConfig, QuorateSettings } from './options.ts';
