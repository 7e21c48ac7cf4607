/** A computed field and a trigger, for `server-code.slow.test.ts`. */
export const typeDefs = 'extend type Post { label: String! }';

export const resolvers = {
  Post: {
    async label({ title, topicId }, _args, { models }) {
      return `${(await models.Topic.get(topicId)).name}: ${title}`;
    },
  },
};

export const triggers = {
  async Post({ id, record }, { models }) {
    if (record && record.seenTitle !== record.title)
      await models.Post.update(id, { seenTitle: record.title });
  },
};
