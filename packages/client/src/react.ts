export type { DeniedWrite, OutboxState } from './outbox/outbox.ts';
export type { EntryState, Level, RangeEntry, ReadReceipt, Version } from './keys/documents.ts';
export { useCompareAndSet, type CompareAndSetEntry } from './react/use-compare-and-set.ts';
export { useCounter, type Counter, type CounterOptions } from './react/use-counter.ts';
export { useEntry, type LiveEntry } from './react/use-entry.ts';
export type { EntryOptions } from './react/use-store.ts';
export { useLiveStatus } from './react/use-live-status.ts';
export type { LiveStatus } from './sync/live-status.ts';
export { useOutbox } from './react/use-outbox.ts';
export { usePresence, type PresenceMember, type PresenceOptions } from './react/use-presence.ts';
export { useRange, type RangeOptions } from './react/use-range.ts';
export { useFind } from './react/use-find.ts';
export type { LiveRange } from './react/use-list.ts';
export { useDraft, type Draft } from './react/use-draft.ts';
export { isDenied } from './access.ts';
export { ConflictError, fieldErrors, IdentityError } from './errors.ts';
export type { DocumentChange } from './sync/json.ts';
export type { Update, WriteOptions } from './keys/pending-write.ts';
export type { FindOptions } from './keys/find-options.ts';
export type { IndexValue } from './sync/index-order.ts';

/* eslint-disable @typescript-eslint/no-deprecated -- keeps the old names available */
export type { Claim } from './react/use-compare-and-set.ts';
export type { Present } from './react/use-presence.ts';
export type { Shown } from './keys/documents.ts';
