// Sends a generated query through GraphQL, and compares the responses with the expected connections.

import { isDeepStrictEqual } from 'node:util';

export const maxParents = 6;
const maxRequests = 200;
const pageFields = 'nodes { id } pageInfo { hasNextPage hasPreviousPage startCursor endCursor }';

const isNested = ({ relation, parentId }) => relation && parentId === undefined;

/** Returns `{ connections }` or `{ error }`. */
async function send(run, query, args, selection) {
  const { model, where, orderBy, parent, relation, parentId } = query;
  const literals = Object.entries({ ...args, ...(parentId && { [relation.field.name]: parentId }) })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
  const rest = `(where: $where, orderBy: $orderBy, ${literals}) { ${selection} }`;
  const field = isNested(query)
    ? `${parent.plural}(first: ${maxParents}) { nodes { list: ${relation.name}${rest} } }`
    : `${model.plural}${relation ? `B${relation.index.name.slice(1)}` : ''}${rest}`;
  const { data, errors } = await run(
    `query ($where: ${model.name}Filter, $orderBy: [${model.name}Order!]) { root: ${field} }`,
    { variables: { where, orderBy }, compiled: query.isCompiled },
  );
  if (errors) return { error: `${errors[0].extensions.code}: ${errors[0].message}` };
  return { connections: isNested(query) ? data.root.nodes.map(({ list }) => list) : [data.root] };
}

/** Reads one page of each connection. Its `ids` are in the order of travel. A negative size pages backward. */
export async function readPage(run, query, size, { cursor, offset } = {}) {
  const args = size > 0 ? { first: size, after: cursor } : { last: -size, before: cursor };
  const { connections, error } = await send(run, query, { ...args, offset }, pageFields);
  const pages = connections?.map(({ nodes, pageInfo }) => {
    const ids = nodes.map(({ id }) => id);
    return size > 0
      ? { ids, hasMore: pageInfo.hasNextPage, cursor: pageInfo.endCursor }
      : { ids: ids.reverse(), hasMore: pageInfo.hasPreviousPage, cursor: pageInfo.startCursor };
  });
  return { pages, error };
}

/** Follows the cursors of one of the connections to its end, or to the first error. */
export async function walk(run, query, size, { at = 0, cursor = undefined } = {}) {
  const steps = [];
  while (steps.length < maxRequests) {
    const { pages, error } = await readPage(run, query, size, { cursor });
    if (error) return { steps, error };
    steps.push({ ids: pages[at].ids, hasMore: pages[at].hasMore });
    if (!pages[at].hasMore) return { steps };
    cursor = pages[at].cursor;
    if (!cursor) return { steps, error: 'a page has a successor, but no cursor' };
  }
  return { steps, error: 'the pages do not end' };
}

function summaryFields({ aggregates, groupBy, groupOrder, firstGroups }) {
  const parts = aggregates.map(({ operator, field }) => `${operator} { ${field.name} }`);
  const aggregate = parts.length > 0 ? `aggregate { ${parts.join(' ')} }` : '';
  const names = groupBy.map(({ name }) => name);
  const group = `{ key { ${names} } count ${aggregate} }`;
  const order = groupOrder.map(([name, direction]) => `{ ${name}: ${direction} }`);
  return `totalCount ${aggregate} groups(by: [${names}]) ${group}
    top: groups(by: [${names}], orderBy: [${order}], first: ${firstGroups}) ${group}`;
}

/** Returns the longest connection, and a size that divides it into the query's number of pages. */
export function pagingOf(query, expected) {
  const lengths = expected.map(({ ids }) => ids.length);
  const longest = Math.max(...lengths);
  return { at: lengths.indexOf(longest), size: Math.max(1, Math.ceil(longest / query.pageCount)) };
}

/** Returns everything that a client can read of a query, except the text of cursors. */
export async function observe(run, query, { at, size }) {
  const skip = async (signedSize) => {
    const { pages, error } = await readPage(run, query, signedSize, { offset: query.offset });
    return { error, pages: pages?.map(({ ids, hasMore }) => ({ ids, hasMore })) };
  };
  return {
    forward: await walk(run, query, size, { at }),
    backward: await walk(run, query, -size, { at }),
    skipForward: await skip(size),
    skipBackward: await skip(-size),
    // A count alone may be read without values.
    count: await send(run, query, {}, 'totalCount'),
    countUpTo: await send(run, query, {}, `totalCount(upTo: ${query.upTo})`),
    summary: await send(run, query, {}, summaryFields(query)),
  };
}

/** With `isLimited`, a page may end early, and may then promise another that turns out to be empty. */
function isPageOf(remaining, size, { ids, hasMore }, isLimited) {
  const length = isLimited && hasMore ? Math.min(size, ids.length) : size;
  if (!isDeepStrictEqual(ids, remaining.slice(0, length))) return false;
  return hasMore === remaining.length > ids.length || (isLimited && hasMore);
}

export function isWalkOf(all, size, steps, isLimited = false) {
  const remaining = [...all];
  return steps.every((page) => {
    const isRight = isPageOf(remaining, size, page, isLimited);
    remaining.splice(0, page.ids.length);
    return isRight;
  });
}

/** Returns the names of the observations that are wrong. With `isLimited`, a request may also fail at the limit. */
export function differences(observed, query, expected, isLimited) {
  const { at, size } = pagingOf(query, expected);
  const skips = (pages, arrange) =>
    pages.length === expected.length &&
    pages.every((page, n) =>
      isPageOf(arrange(expected[n].ids).slice(query.offset), size, page, isLimited),
    );
  const summaries = expected.map(({ summary }) => summary);
  const counts = summaries.map(({ totalCount }) => ({ totalCount }));
  const capped = expected.map(({ countUpTo }) => ({ totalCount: countUpTo }));
  const checks = {
    forward: ({ steps }) => isWalkOf(expected[at].ids, size, steps, isLimited),
    backward: ({ steps }) => isWalkOf(expected[at].ids.toReversed(), size, steps, isLimited),
    skipForward: ({ pages }) => !pages || skips(pages, (ids) => ids),
    skipBackward: ({ pages }) => !pages || skips(pages, (ids) => ids.toReversed()),
    count: ({ connections = counts }) => isDeepStrictEqual(connections, counts),
    countUpTo: ({ connections = capped }) => isDeepStrictEqual(connections, capped),
    summary: ({ connections = summaries }) => isDeepStrictEqual(connections, summaries),
  };
  return Object.keys(checks).filter((name) => {
    const { error } = observed[name];
    const isExcused = !error || (isLimited && error.startsWith('LIMIT_EXCEEDED'));
    return !isExcused || !checks[name](observed[name]);
  });
}
