import { filterConflicts } from '../../../data/feed/conflicts.ts';
import { checkLevel } from '../../../security/quotas/allowed-levels.ts';
import { sourceOnly } from '../execution/resolver-inputs.ts';
import type { Resolvers } from '../resolver-types.generated.ts';
import { equalTexts } from './indexes.ts';

const transactionId = sourceOnly(
  ({ transaction }: { readonly transaction?: string | undefined }) => transaction ?? null,
);

/**
 * The level is resolved as for any read (argument, `@consistency`, header), and the feed rejects levels that it does
 * not support. The feed's iterator is returned unwrapped, so that `return()` releases a waiting subscription.
 */
export const subscriptionResolvers: Pick<
  Resolvers,
  'Subscription' | 'ChangeEvent' | 'EntryChanged' | 'EntryLeft' | 'FeedBookmark'
> = {
  Subscription: {
    changes: {
      subscribe: ({ options: { level } }, args, context) => {
        const { allowedLevels } = context.account.quota;
        if (allowedLevels && level !== undefined) checkLevel(allowedLevels, level);
        return context.changes.subscribe(context.principal, {
          ...args,
          after: context.preferences.quorate?.resume?.after ?? args.after,
          equal: equalTexts(args.equal),
          fromValue: args.fromValue?.text,
          toValue: args.toValue?.text,
          consistency: level,
          allowedLevels,
        });
      },
      resolve: (event: unknown) => event as never,
    },
    conflicts: {
      subscribe: async ({ options: { level } }, { keyspace, prefix }, context) => {
        const { allowedLevels } = context.account.quota;
        if (allowedLevels && level !== undefined) checkLevel(allowedLevels, level);
        const request = {
          keyspace,
          prefix,
          snapshot: true,
          consistency: level,
          allowedLevels,
        };
        return filterConflicts(await context.changes.subscribe(context.principal, request));
      },
      resolve: (event: unknown) => event as never,
    },
  },
  ChangeEvent: { __resolveType: (event) => (event as { __typename: 'FeedGap' }).__typename },
  EntryChanged: { transactionId },
  EntryLeft: { transactionId },
  FeedBookmark: { isStalled: (event: { isStalled?: boolean }) => event.isStalled === true },
};
