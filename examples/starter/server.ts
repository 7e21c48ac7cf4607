/** Runs in the gateway. Save this file to reload it. It can also export `typeDefs` and `resolvers` for custom fields. */
import type { Triggers } from './server.generated.ts';

/** A trigger runs after each write, at least once, with the record's latest state. Rules do not apply to it. */
export const triggers: Triggers = {
  async Todo({ id, record }, { models }) {
    // The write below runs this trigger again, so it writes only if `doneAt` has to change.
    if (!record || record.isDone === (record.doneAt !== null)) return;
    const doneAt = record.isDone ? new Date() : null;
    // With `context`, the write fails if the item has changed since. The trigger then runs with the new state.
    await models.Todo.update(id, { doneAt }, { context: record._meta.context });
  },
};
