// Random schemas and records. Few values per type, so that filters match often and sorts have ties.

const long = 'a'.repeat(1_030);
// prettier-ignore
const strings = [
  '', ' ', 'a', 'A', 'ab', 'aB', 'a\0', 'a\0b', 'a/b', 'b', 'e', '\u00e9', '\u00c9', 'e\u0301', 'ß', 'SS', 'σ', 'aΣ', 'aς',
  '%', '_', '\\', '"', "'", 'null', '10', '\uff5e', '\u{1f600}', '\u{10ffff}', `${long}x`, `${long}Y`,
];
// prettier-ignore
const words = [
  'fix', 'Fixes', 'build', 'Émile', 'e\u0301mile', 'EMIL', 'Łódź', 'lodz', 'Straße', 'ёж', 'Еж', 'мой', 'мои', "l'été", 'ete', '10',
  '東京都', '京都', '都', 'ガス', 'カス', `${'a'.repeat(40)}x`, `${'a'.repeat(40)}y`,
];
const domains = {
  String: strings,
  ID: ['1', '10', '2', 'a', 'A', 'ab', '\u00e9'],
  Int: [-2_147_483_648, -1, 0, 1, 2, 10, 2_147_483_647],
  // Sums of these are exact in any order.
  Float: [-2.5, 0, 2 ** -10, 0.25, 1, 1.5, 2 ** 33],
  Boolean: [false, true],
  DateTime: ['1969-12-31T23:59:59.999Z', '2026-01-31T12:00:00.000Z', '2026-01-31T12:00:00.001Z', '9999-01-01T00:00:00.000Z'], // prettier-ignore
  Date: ['0001-01-01', '1969-12-31', '2024-02-29', '2026-01-31', '2026-02-01', '9999-12-31'],
  // Their texts sort otherwise, some are equal, and doubles would confuse others.
  Decimal: ['-10', '-1.5', '-1.25', '-1', '0', '0.00', '0.1', '0.10000000000000000001', '1.5', '1.50', '9', '10.0', `0.${'0'.repeat(99)}1`, '9'.repeat(100)], // prettier-ignore
  BigInt: ['-9007199254740993', '-10', '-9', '0', '9', '10', '9007199254740992', '9007199254740993'], // prettier-ignore
  // Not declared in the order of their names.
  Status: ['TODO', 'DOING', 'DONE', 'archived'],
};
const types = [...Object.keys(domains), 'String', 'String', 'Int', 'Decimal'];

/** Adds the choices that the generators need to a seeded source. */
export function diceOf(random) {
  const int = (min, max) => min + Math.floor(random.next() * (max - min + 1));
  const pick = (items) => items[int(0, items.length - 1)];
  const times = (min, max, make) => Array.from({ length: int(min, max) }, (_, at) => make(at));
  const some = (min, max, items) => [...new Set(times(min, max, () => pick(items)))];
  return { int, pick, times, some, chance: (share) => random.next() < share };
}

function randomField(dice, name) {
  const type = dice.pick(types);
  const domain = type === 'String' ? dice.some(6, 12, strings) : domains[type];
  const isList = dice.chance(0.2);
  const ignoresCase = type === 'String' && dice.chance(0.4);
  const defaults = domain.filter((value) => !String(value).startsWith(long));
  const fallback = !isList && dice.chance(0.25) ? dice.pick(defaults) : undefined;
  const [ignoresAccents, isRequired] = [ignoresCase && dice.chance(0.5), dice.chance(0.3)];
  return { name, type, domain, isList, ignoresCase, ignoresAccents, fallback, isRequired };
}

function searchableField(dice, ignoresAccents) {
  const phrase = () =>
    dice.times(0, 4, () => dice.pick(words)).join(dice.pick([' ', ' ', ', ', '-', '']));
  const domain = ['Émile', 'emile', ...dice.times(10, 10, phrase)];
  const fallback = dice.chance(0.25) ? dice.pick(domain) : undefined;
  return {
    name: 'text',
    type: 'String',
    domain,
    fallback,
    ignoresCase: ignoresAccents,
    ignoresAccents,
    isSearchable: true,
  };
}

function randomIndex(dice, name, fields, first = dice.pick(fields)) {
  const scalars = fields.filter((field) => !field.isList && field !== first);
  const rest = dice.some(0, 2, scalars);
  const list = fields.find((field) => field.isList);
  if (list && !first.isList && !first.isReference && dice.chance(0.2)) rest.push(list);
  return { name, fields: [first, ...rest] };
}

function randomModel(dice, name, ids, references, rule) {
  const own = dice.times(3, 5, (at) => randomField(dice, `f${at}`));
  const access = { name: 'access', type: 'ID', domain: ['ada', 'eve'], isRequired: true };
  const text = searchableField(dice, name === 'Task');
  const fields = [...own, text, ...references, ...(rule ? [access] : [])];
  const members = dice.times(2, 2, (at) => randomField(dice, `m${at}`));
  return {
    name,
    ids,
    rule,
    fields,
    text,
    plural: `${name.toLowerCase()}s`,
    id: { name: 'id', type: 'ID', domain: ids, isRequired: true },
    embedded: { name: 'part', type: `${name}Part`, members },
    conflicts: dice.pick(['MERGE', 'MERGE', 'SIBLINGS', 'LAST_WRITE_WINS']),
    partitioner: dice.pick(['CONSISTENT_HASH', 'CONSISTENT_HASH', 'RANGE']),
    relations: [],
    relationIndexes: [],
    indexes: dice.times(3, 5, (at) => randomIndex(dice, `byChoice${at}`, fields)),
  };
}

function relate(dice, from, field, to, [forward, backward]) {
  const index = randomIndex(dice, `by${forward.toUpperCase()}`, from.fields, field);
  from.relationIndexes.push(index);
  from.relations.push({ name: forward, target: to, field, isMany: field.isList });
  to.relations.push({ name: backward, target: from, field, index, isMany: true });
}

/** Returns two models with a one-to-many, a many-to-many and a recursive relation. Each gets one of `rules`. */
export function randomSchema(dice, rules = [undefined]) {
  const idsOf = (count) => [
    ...['A', 'a', 'a/b', '\uff5e', '\u{1f600}'],
    ...Array.from({ length: count }, (_, n) => `k${n}`),
  ];
  // The larger size takes several reads of the store for one page.
  const [teamIds, taskIds] = [idsOf(5), idsOf(dice.pick([25, 25, 130]))];
  const reference = (name, ids, isList) => {
    return { name, type: 'ID', domain: ids.slice(0, 14), isList, isReference: true };
  };
  const teamId = reference('teamId', teamIds, false);
  const parentId = reference('parentId', taskIds, false);
  const pinnedIds = reference('pinnedIds', taskIds, true);
  const team = randomModel(dice, 'Team', teamIds, [pinnedIds], dice.pick(rules));
  const task = randomModel(dice, 'Task', taskIds, [teamId, parentId], dice.pick(rules));
  relate(dice, task, teamId, team, ['team', 'tasks']);
  relate(dice, task, parentId, task, ['parent', 'children']);
  relate(dice, team, pinnedIds, task, ['pinned', 'pinnedBy']);
  return [team, task];
}

function fieldSdl({ name, type, isList, isRequired, ignoresCase, ignoresAccents, fallback }) {
  const literal = type === 'Status' ? fallback : JSON.stringify(fallback);
  return [
    `${name}: ${isList ? `[${type}!]` : type}${isRequired ? '!' : ''}`,
    fallback === undefined ? '' : ` @default(value: ${literal})`,
    ignoresCase ? ' @caseInsensitive' : '',
    ignoresAccents ? '(ignoreAccents: true)' : '',
  ].join('');
}

function relationSdl({ name, target, field, index, isMany }) {
  if (index) return `${name}: ${target.name}Connection! @hasMany(index: "${index.name}")`;
  return `${name}: ${isMany ? `[${target.name}]` : target.name} @belongsTo(field: "${field.name}")`;
}

/** Without `hasIndexes`, a model has only the indexes that `@hasMany` needs. */
export function sdlOf(models, { hasIndexes }) {
  const definitions = models.map((model) => {
    const { name, conflicts, partitioner, rule, embedded } = model;
    const indexes = [...model.relationIndexes, ...(hasIndexes ? model.indexes : [])];
    const fields = model.fields.map(
      (field) => fieldSdl(field) + (hasIndexes && field.isSearchable ? ' @searchable' : ''),
    );
    return [
      `type ${name} @model(conflicts: ${conflicts}, partitioner: ${partitioner})`,
      ...indexes.map(
        ({ name, fields }) =>
          `@index(name: "${name}", fields: ${JSON.stringify(fields.map((one) => one.name))})`,
      ),
      ...(rule ? [`@allow(to: [READ], when: "${rule}")`] : []),
      `{ id: ID! ${fields.join(' ')} part: ${embedded.type}`,
      `${model.relations.map(relationSdl).join(' ')} }`,
      `type ${embedded.type} { ${embedded.members.map(fieldSdl).join(' ')} }`,
    ].join('\n');
  });
  const grant = 'type Grant @model { id: ID! members: [ID!]! }';
  return [`enum Status { ${domains.Status.join(' ')} }`, grant, ...definitions].join('\n');
}

function randomValues(dice, fields, indexed = []) {
  const members = fields.flatMap((field) => {
    const { name, domain, isList, isRequired, fallback } = field;
    // An index sees only stored values, so a write must give a field that has both an index and a default.
    const mayOmit = fallback === undefined ? !isRequired : !indexed.includes(field);
    if (mayOmit && dice.chance(0.2)) return [];
    if (!isRequired && dice.chance(0.1)) return [[name, null]];
    return [[name, isList ? dice.times(0, 3, () => dice.pick(domain)) : dice.pick(domain)]];
  });
  return Object.fromEntries(members);
}

/** Returns stored values for a share of the IDs. The other IDs make dangling references. */
export function randomRecords(dice, model, share, ids = model.ids) {
  const indexed = [...model.indexes, ...model.relationIndexes].flatMap(({ fields }) => fields);
  const randomValue = () => ({
    ...randomValues(dice, model.fields, indexed),
    ...(dice.chance(0.7) && { part: randomValues(dice, model.embedded.members) }),
  });
  return ids.filter(() => dice.chance(share)).map((key) => ({ key, value: randomValue() }));
}
