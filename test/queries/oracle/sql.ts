// The meaning of a query, as SQL over ordinary tables. It must not use src, which is the code under test.

const sqlTypes = {
  String: 'text collate "C"',
  ID: 'text collate "C"',
  Status: 'text collate "C"',
  Int: 'integer',
  Float: 'float8',
  Boolean: 'boolean',
  DateTime: 'timestamptz',
  Date: 'date',
  Decimal: 'numeric',
  BigInt: 'numeric',
};
const comparisons = { lt: '<', lte: '<=', gt: '>', gte: '>=' };

const capitals = 'ABCDEFGHIJKLMNOPQRSTUVWXYZŁЕЖИМО';
/** Folds the letters that the generators use. Postgres has `casefold` only since version 18. */
const foldFunction = `create or replace function fold(text) returns text language sql immutable as $$
  select normalize(translate(replace(normalize($1, nfd), 'ß', 'ss'), '${capitals}Σς', '${capitals.toLowerCase()}σσ'), nfc) $$`;
const bareFunction = `create or replace function bare(text) returns text language sql immutable as $$
  select translate(fold($1), 'éłóźё\u0301', 'elozе') $$`;

const [letters, unspaced] = ['a-z0-9σежиймо', '東京都ガカス'];
/** Looks for each word of the search in the text itself, which it never splits. */
const searchFunction = `create or replace function has_words(text, text) returns boolean language sql immutable as $$
  select coalesce(bool_and(case
    when word ~ '[${unspaced}]' then (
      select bool_and(strpos(body, substr(word, n, 2)) > 0) from generate_series(1, greatest(1, length(word) - 1)) n)
    else (body || ' ' || replace(body, '''', '')) ~
      ('(?<![${letters}])' || word || case when is_last then '' else '(?![${letters}])' end)
  end), true)
  from bare(coalesce($1, '')) body, (
    select found[1] word, place = count(*) over () is_last
    from regexp_matches(bare($2), '[${letters}]+|[${unspaced}]+', 'g') with ordinality words (found, place)) words $$`;

/** Postgres cannot store U+0000. U+0001 has the same place in the order, and no generated string has it. */
const toText = (text) => text.replaceAll('\0', '\u0001');

function fromSql(value) {
  if (value instanceof Date) return value.toISOString();
  return typeof value === 'string' ? value.replaceAll('\u0001', '\0') : value;
}

function literal({ type }, value) {
  if (value === null) return 'null';
  const [name] = sqlTypes[type].split(' ');
  if (Array.isArray(value))
    return `array[${value.map((one) => literal({ type }, one))}]::${name}[]`;
  return `'${toText(String(value)).replaceAll("'", "''")}'::${name}`;
}

const folded = (sql, { ignoresCase, ignoresAccents }) =>
  ignoresCase ? `(${ignoresAccents ? 'bare' : 'fold'}(${sql}) collate "C")` : sql;

const isNumeric = ({ type }) => sqlTypes[type] === 'numeric';

/** Returns a value as a response spells it. Equal values sort by this. */
function spelled(sql, field) {
  return isNumeric(field) || field.type === 'Date' ? `(${sql}::text collate "C")` : sql;
}

/** Replaces the tables of the models. `records` has a list for each model. */
export async function load(client, models, records) {
  const statements = models.flatMap((model, at) => {
    const { members } = model.embedded;
    const columns = [model.id, ...model.fields, ...members].map(
      ({ name, type, isList }) =>
        `"${name}" ${sqlTypes[type].replace(/^\w+/, isList ? '$&[]' : '$&')}`,
    );
    const cells = (fields, value) =>
      fields.map((field) => {
        const stored = value?.[field.name];
        return literal(
          field,
          value && stored === undefined ? (field.fallback ?? null) : (stored ?? null),
        );
      });
    const rows = records[at].map(({ key, value }) => [
      literal(model.id, key),
      ...cells(model.fields, value),
      ...cells(members, value.part),
      value.part ? 'true' : 'null',
    ]);
    return [
      `drop table if exists pg_temp."${model.name}"`,
      `create temporary table "${model.name}" (${columns}, part boolean)`,
      ...(rows.length > 0 ? [`insert into "${model.name}" values (${rows.join('), (')})`] : []),
    ];
  });
  await client.query(
    [foldFunction, bareFunction, searchFunction, 'set jit = off', ...statements].join(';\n'),
  );
}

const join = (parts, operator) =>
  parts.length > 0 ? `(${parts.join(` ${operator} `)})` : String(operator === 'and');

/** `is true` reduces the three values of SQL's logic to two. */
function conditionSql(column, field, { ignoreCase, ...operators }) {
  const fold = (sql) => folded(sql, { ...field, ignoresCase: ignoreCase || field.ignoresCase });
  const operand = (value) => fold(literal(field, value));
  const isIn = (values) =>
    join(
      values.map((one) =>
        one === null ? `${column} is null` : `(${fold(column)} = ${operand(one)}) is true`,
      ),
      'or',
    );
  const parts = Object.entries(operators).map(([operator, value]) => {
    switch (operator) {
      case 'isNull':
        return `(${column} is null) = ${value}`;
      case 'eq':
      case 'in':
        return isIn([value].flat());
      case 'ne':
      case 'notIn':
        return `not ${isIn([value].flat())}`;
      case 'has':
        return `exists (select from unnest(${column}) element where ${fold('element')} = ${operand(value)})`;
      case 'matches':
        return `has_words(${column}, ${literal(field, value)})`;
      case 'startsWith':
        return `starts_with(${fold(column)}, ${operand(value)}) is true`;
      case 'contains':
        return `(strpos(${fold(column)}, ${operand(value)}) > 0) is true`;
      default:
        return `(${fold(column)} ${comparisons[operator]} ${operand(value)}) is true`;
    }
  });
  return join(parts, 'and');
}

function refersTo(row, { name, isList }, id) {
  return isList ? `${id} = any (${row}."${name}")` : `${id} = ${row}."${name}"`;
}

/** The members of the embedded value are columns of their model's table, so they need no other scope. */
function filterSql(model, filter, row) {
  const parts = Object.entries(filter).map(([name, value]) => {
    const inner = (one) => filterSql(model, one, row);
    if (name === 'and' || name === 'or') return join(value.map(inner), name);
    if (name === 'not') return `not ${inner(value)}`;
    if (name === 'part') return inner(value);
    if (name === 'isNull') return `(${row}.part is null) = ${value}`;
    const relation = model.relations.find((one) => one.name === name);
    if (!relation) return conditionSql(`${row}."${name}"`, fieldNamed(model, name), value);
    const { target, field, index, isMany } = relation;
    const other = `${row}r`;
    const link = index ? refersTo(other, field, `${row}.id`) : refersTo(row, field, `${other}.id`);
    const where = filterSql(target, isMany ? (value.some ?? value.none) : value, other);
    const exists = `exists (select from "${target.name}" ${other} where ${link} and ${where})`;
    return isMany && value.none ? `not ${exists}` : exists;
  });
  return join(parts, 'and');
}

function fieldNamed({ id, fields, embedded }, name) {
  return [id, ...fields, ...embedded.members].find((field) => field.name === name);
}

/** Ties sort by ID, in the direction of the last field. */
function orderSql({ model, orderBy, relation }) {
  const ofIndex = (relation?.index.fields.slice(1) ?? []).map(({ name }) => [name, 'ASC']);
  const asked = orderBy.flatMap((element) => Object.entries(element.part ?? element));
  const order = asked.length > 0 ? asked : ofIndex;
  return [...order, ['id', order.at(-1)?.[1] ?? 'ASC']].map(([name, direction]) => {
    const value = folded(`r."${name}"`, fieldNamed(model, name));
    return `${value} ${direction} nulls ${direction === 'ASC' ? 'first' : 'last'}`;
  });
}

function aggregateSql({ operator, field }) {
  const column = `r."${field.name}"`;
  if (isNumeric(field) && operator === 'sum') return `sum(${column})::text`;
  // The factor gives the division more places than the result keeps.
  if (isNumeric(field) && operator === 'avg')
    return `round(sum(${column}) * 1.${'0'.repeat(50)} / count(${column}), greatest(20, scale(sum(${column}))))::text`;
  if (operator === 'sum') return `sum(${column})::float8`;
  if (operator === 'avg') return `sum(${column})::float8 / count(${column})`;
  if (!field.ignoresCase && !isNumeric(field)) return spelled(`${operator}(${column})`, field);
  const spelling = spelled(column, field);
  const direction = operator === 'min' ? 'asc' : 'desc';
  return `(array_agg(${spelling} order by ${folded(column, field)} ${direction}, ${spelling} ${direction})
    filter (where ${column} is not null))[1]`;
}

/** A record is in the group of each distinct element of a list. A group shows its lowest spelling. */
function groupsSql({ model, groupBy }, where, totals, order) {
  const keys = groupBy.map((field, at) => {
    const { name, isList } = field;
    const column = `r."${name}"`;
    const select = isList
      ? `select distinct on (1) ${folded('element', field)}, ${spelled('element', field)} from unnest(${column}) element order by 1, 2`
      : `select ${folded(column, field)}, ${spelled(column, field)}`;
    return {
      name: `k${at}`,
      source: `left join lateral (${select}) k${at} (value, spelling) on true`,
    };
  });
  const spellings = keys.map(({ name }) => `${name}.spelling`);
  const sorted = [...order, ['key', 'ASC']].flatMap(([by, direction]) => {
    const values = by === 'count' ? ['count(*)'] : keys.map(({ name }) => `${name}.value`);
    return values.map(
      (one) => `${one} ${direction} nulls ${direction === 'ASC' ? 'first' : 'last'}`,
    );
  });
  return `select ${totals}, ${spellings.map((one) => `(array_agg(${one} order by ${spellings}))[1]`)}
    from "${model.name}" r ${keys.map(({ source }) => source).join(' ')} where ${where}
    group by ${keys.map(({ name }) => `${name}.value`)}
    order by ${sorted}`;
}

async function select(client, text) {
  const { rows } = await client.query({ text, rowMode: 'array' });
  return rows.map((row) => row.map(fromSql));
}

async function connectionOf(client, query, parentId) {
  const { model, relation, aggregates, groupBy } = query;
  const link = relation ? refersTo('r', relation.field, literal(model.id, parentId)) : 'true';
  const where = `${link} and ${filterSql(model, query.where, 'r')}`;
  const from = `from "${model.name}" r where ${where}`;
  const totals = ['count(*)::integer', ...aggregates.map(aggregateSql)];
  const aggregateOf = (values) =>
    aggregates.length > 0 && {
      aggregate: Object.fromEntries(
        aggregates.map(({ operator, field }, at) => [operator, { [field.name]: values[at] }]),
      ),
    };
  const ids = await select(client, `select r.id ${from} order by ${orderSql(query)}`);
  const [[totalCount, ...values]] = await select(client, `select ${totals} ${from}`);
  const groupsOf = async (order, limit) => {
    const rows = await select(client, `${groupsSql(query, where, totals, order)} limit ${limit}`);
    return rows.map(([count, ...rest]) => ({
      key: Object.fromEntries(groupBy.map(({ name }, at) => [name, rest[aggregates.length + at]])),
      count,
      ...aggregateOf(rest),
    }));
  };
  const groups = await groupsOf([], 'all');
  const top = await groupsOf(query.groupOrder, query.firstGroups);
  const [[countUpTo]] = await select(
    client,
    `select count(*)::integer from (select ${from} limit ${query.upTo}) found`,
  );
  return {
    ids: ids.flat(),
    countUpTo,
    summary: { totalCount, ...aggregateOf(values), groups, top },
  };
}

/** Returns the sorted IDs and the summary of each connection in the query's result. */
export async function expectedOf(client, query, maxParents) {
  const { parent, parentId } = query;
  if (!parent || parentId !== undefined) return [await connectionOf(client, query, parentId)];
  const parents = await select(
    client,
    `select id from "${parent.name}" order by id limit ${maxParents}`,
  );
  const connections = [];
  for (const [id] of parents) connections.push(await connectionOf(client, query, id));
  return connections;
}
