import type { Running, Template } from '../harness/contender.ts';
import { send } from '../harness/fill.ts';
import { keyAt, keySql } from '../harness/load.ts';
import { editTitles, type Item } from './history.ts';
import { putAll } from './setup.ts';
import { boardsSdl, request, update } from './boards.ts';

// Articles with authors and likes, for filters and counts. Article n has the topic n modulo the number of topics.

const perTopic = 20;
const topics = 50;
const articleCount = topics * perTopic;
const authors = 199;
const likesPerArticle = 10;
const likeCount = articleCount * likesPerArticle;

const sdl = `
  type Author @model { id: ID! name: String! }
  type Article @model @index(name: "byTopic", fields: ["topic"]) {
    id: ID!
    title: String!
    topic: ID!
    authorId: ID!
    author: Author @belongsTo(field: "authorId")
    likes: LikeConnection! @hasMany(index: "byArticle")
  }
  type Like @model @index(name: "byArticle", fields: ["articleId"]) { id: ID! articleId: ID! title: String! }
  type OldArticle @model @index(name: "byTopic", fields: ["topic"]) {
    id: ID!
    title: String!
    topic: ID!
    authorId: ID!
  }`;

function records<V>(length: number, valueOf: (number: number) => V): readonly Item<V>[] {
  return Array.from({ length }, (_, number) => ({ key: keyAt(number), value: valueOf(number) }));
}

function articles(topicCount: number): readonly Item<{ readonly title: string }>[] {
  return records(topicCount * perTopic, (number) => ({
    title: keyAt(number),
    topic: keyAt(number % topicCount),
    authorId: keyAt(number % authors),
  }));
}

/** The tenant has one schema, so this keeps the models of the boards. */
export async function createArticles(gateway: Running): Promise<void> {
  const query = 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }';
  await send(gateway.origin, 0, { query, variables: { sdl: boardsSdl + sdl } });
  await putAll(gateway, 'Article', articles(topics));
  await editTitles(gateway, 'Article', articles(topics));
}

export async function createOldArticles(gateway: Running): Promise<void> {
  await putAll(gateway, 'OldArticle', articles(10 * topics));
  await editTitles(gateway, 'OldArticle', articles(10 * topics));
}

export async function createLikes(gateway: Running): Promise<void> {
  const likeAt = (number: number) => ({
    articleId: keyAt(number % articleCount),
    title: keyAt(number),
  });
  await putAll(
    gateway,
    'Author',
    records(authors, (number) => ({ name: keyAt(number) })),
  );
  await putAll(gateway, 'Like', records(likeCount, likeAt));
}

export const articlesSql = `
  create table authors (key text collate "C" primary key, name text not null);
  create table articles (key text collate "C" primary key, title text not null, topic text collate "C" not null,
    author_key text collate "C" not null references authors);
  create table likes (key text collate "C" primary key, title text not null,
    article_key text collate "C" not null references articles);
  insert into authors select ${keySql('n')}, ${keySql('n')} from generate_series(0, ${authors - 1}) n;
  insert into articles select ${keySql('n')}, ${keySql('n')}, ${keySql(`(n % ${topics})`)}, ${keySql(`(n % ${authors})`)}
    from generate_series(0, ${articleCount - 1}) n;
  insert into likes select ${keySql('n')}, ${keySql('n')}, ${keySql(`(n % ${articleCount})`)}
    from generate_series(0, ${likeCount - 1}) n;
  create index on articles (topic, key);
  create index on articles (author_key);
  create index on likes (article_key)`;

function list(field: string, selection: string, pattern = '', keys = topics): Template {
  const answer = { pair: `"key":"([^"]+)","title":"([^"]+)"${pattern}`, pairs: perTopic };
  return { ...request(`query ($k: ${field} { nodes { ${selection} } } }`, answer), keys };
}

function uncached(template: Template): Template {
  return { ...template, headers: { ...template.headers, 'cache-control': 'no-cache' } };
}

/** Matches only an article whose author was found and whose count is right. */
const withLikes = `,"author":{"name":"key%d+"},"likes":{"totalCount":${likesPerArticle}}`;
const page = `first: ${perTopic}, consistency: QUORUM`;
const filtered = (plural: string): string =>
  `ID!) { ${plural}(where: { topic: { eq: $k } }, ${page})`;

function retitle(model: string, keys: number): Template {
  const query = `mutation ($k: ID!, $title: String!, $once: String) { update${model}(id: $k, input: { title: $title }, idempotencyKey: $once, consistency: QUORUM) { ${model.toLowerCase()} { key: id title } } }`;
  return { ...update(query, { once: '{{unique}}' }), keys };
}

export const quorateArticles: Running['operations'] = {
  articlesByIndex: list(`ID!) { articlesByTopic(topic: $k, ${page})`, 'key: id title'),
  articlesWhere: list(filtered('articles'), 'key: id title'),
  articlesUncached: uncached(list(filtered('articles'), 'key: id title')),
  oldArticlesUncached: uncached(list(filtered('oldArticles'), 'key: id title', '', 10 * topics)),
  articlesWithLikes: list(
    filtered('articles'),
    'key: id title author { name } likes { totalCount }',
    withLikes,
  ),
  updateArticle: retitle('Article', articleCount),
  updateLike: retitle('Like', likeCount),
};

export const postgraphileArticles: Running['operations'] = {
  articlesWithLikes: list(
    `String!) { allArticles(condition: { topic: $k }, first: ${perTopic})`,
    'key title author: authorByAuthorKey { name } likes: likesByArticleKey { totalCount }',
    withLikes,
  ),
  updateLike: {
    ...update(
      'mutation ($k: String!, $title: String!) { updateLikeByKey(input: { key: $k, likePatch: { title: $title } }) { like { key title } } }',
    ),
    keys: likeCount,
  },
};
