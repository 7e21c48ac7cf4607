import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import {
  cellOf,
  columnsOf,
  maxColumns,
  observe,
  shortTime,
} from '../../console/src/grid/columns.ts';
import { applyChanges, findClash } from '../../console/src/grid/edit/changes.ts';
import { editorOf, parseDraft, plainText, toDraft } from '../../console/src/data/drafts.ts';
import { fieldErrors } from '../../console/src/grid/edit/field-errors.ts';
import { inputOf, readForm } from '../../console/src/grid/edit/row-draft.ts';
import { move } from '../../console/src/grid/movement.ts';
import { fromSearch, toSearch, withFilter } from '../../console/src/grid/query/grid-query.ts';
import { planQuery, suggestName } from '../../console/src/grid/query/plan-query.ts';
import { withPinned, withSaved } from '../../console/src/grid/rows.ts';

const index = (name, fields, state = 'READY') => ({ name, fields, state, unique: false });
const scalar = (name) => ({ kind: 'scalar', name });
const listOf = (item) => ({ kind: 'list', item, isItemRequired: false });
const shape = {
  name: 'Task',
  enums: { Status: ['OPEN', 'DONE'] },
  objects: {},
  fields: [
    { name: 'title', type: scalar('String'), isRequired: true },
    {
      name: 'status',
      type: { kind: 'enum', name: 'Status' },
      isRequired: true,
      defaultValue: '"OPEN"',
    },
    { name: 'due', type: scalar('DateTime'), isRequired: false },
    { name: 'size', type: scalar('Float'), isRequired: false },
    { name: 'tags', type: listOf(scalar('String')), isRequired: true },
    { name: 'extra', type: scalar('JSON'), isRequired: false },
  ],
};
const typed = { model: { shape }, indexes: [] };
const untyped = (texts, indexes = [], added = []) =>
  columnsOf({ model: undefined, indexes }, observe(new Map(), texts), added);
const state = (...texts) => ({
  inConflict: texts.length > 1,
  exists: texts.length > 0,
  siblings: texts.map((json) => ({ json })),
});

describe('columns', () => {
  test('come from values, then indexes, then added fields', () => {
    const columns = untyped(
      ['{"b":1,"a/b":2}', '7', '{"tags":["x"],"b":2,"*":1}'],
      [index('i', ['/owner', '/address/city', '/labels/*'])],
      ['note', 'b'],
    );
    expect(columns.map(({ label, indexPath, isNested }) => [label, indexPath, isNested])).toEqual([
      ['b', '/b', undefined],
      ['a/b', '/a~1b', undefined],
      ['Value', '', undefined],
      ['tags', '/tags/*', undefined],
      ['*', undefined, undefined],
      ['owner', '/owner', undefined],
      ['labels', '/labels/*', undefined],
      ['note', '/note', undefined],
      ['address.city', '/address/city', true],
    ]);
  });

  test('come from the model alone if there is one', () => {
    const columns = columnsOf(typed, observe(new Map(), ['{"removed":1}']));
    expect(columns.map(({ indexPath }) => indexPath)).toEqual([
      ...['/title', '/status', '/due', '/size', '/tags/*', undefined],
    ]);
  });

  test.each([
    ['due', '"2027-03-09T14:30:00.000Z"', '2027-03-09 14:30 UTC'],
    ['due', '"2027-03-09T00:00:05.000Z"', '2027-03-09 00:00:05 UTC'],
    ['due', '"2027-03-09T14:30:00.120Z"', '2027-03-09 14:30:00.120 UTC'],
    ['due', '"2027-03-09T14:30:00+02:00"', undefined],
    ['title', '"2027-03-09T14:30:00.000Z"', undefined],
  ])('shorten the %s %s to %s', (name, json, expected) => {
    const column = columnsOf(typed, new Map()).find(({ label }) => label === name);
    expect(shortTime(column, json)).toBe(expected);
  });

  test('keep their order when rows change, and are limited in number', () => {
    const first = observe(new Map(), ['{"a":1,"b":1}']);
    expect([...observe(first, ['{"c":1,"b":1}']).keys()]).toEqual(['/a', '/b', '/c']);
    const wide = Object.fromEntries(Array.from({ length: 500 }, (_, n) => [`f${n}`, n]));
    expect(untyped([JSON.stringify(wide)])).toHaveLength(maxColumns);
  });

  test('give exact numbers, and tell null from missing', () => {
    const json = '{"big":9007199254740993,"none":null}';
    const cells = untyped([json], [], ['absent']).map((column) => cellOf(column, json));
    expect(cells).toEqual(['9007199254740993', 'null', undefined]);
  });
});

describe('query planning', () => {
  const indexes = [
    index('wide', ['/owner', '/status', '/due']),
    index('byOwner', ['/owner']),
    index('byTag', ['/tags/*']),
    index('building', ['/size'], 'BUILDING'),
    index('failed', ['/email'], 'FAILED'),
  ];
  const plan = (search) =>
    planQuery(fromSearch(Object.fromEntries(new URLSearchParams(search))), indexes);

  test.each([
    ['', {}, undefined],
    ['prefix=a', { prefix: 'a' }, undefined],
    ['sort=/owner', { index: 'byOwner', equalJson: [] }, '/owner'],
    ['eq/tags/*=5', { index: 'byTag', equalJson: ['5'] }, undefined],
    ['eq/status=open&eq/owner="5"', { index: 'wide', equalJson: ['"5"', '"open"'] }, '/due'],
    ['eq/owner=ada&sort=/status', { index: 'wide', equalJson: ['"ada"'] }, '/status'],
    ['starts/owner=5', { index: 'byOwner', equalJson: [], prefix: '5' }, '/owner'],
    ['from/owner=5', { index: 'byOwner', equalJson: [], fromJson: '5', toJson: '""' }, '/owner'],
    ['to/owner=b', { index: 'byOwner', equalJson: [], fromJson: '""', toJson: '"b"' }, '/owner'],
  ])('"%s" runs on the gateway', (search, selection, orderedBy) => {
    expect(plan(search)).toEqual({ scan: { selection, orderedBy, isDescending: false } });
  });

  test.each([
    ['eq/status=open', { kind: 'no-index', fields: ['/status'] }],
    ['eq/email=a', { kind: 'no-index', fields: ['/email'] }],
    ['eq/owner=ada&from/due=1', { kind: 'no-index', fields: ['/owner', '/due'] }],
    ['eq/size=1', { kind: 'building', index: 'building' }],
    ['eq/owner=ada&prefix=a', { kind: 'invalid' }],
    ['from/owner=a&from/due=1', { kind: 'invalid' }],
    ['eq/owner=a&from/owner=a', { kind: 'invalid' }],
    ['eq/owner=[1]', { kind: 'invalid' }],
    ['starts/owner=a&to/owner=b', { kind: 'invalid' }],
    ['to/owner=null', { kind: 'invalid' }],
  ])('"%s" shows no rows instead of ignoring a filter', (search, obstacle) => {
    expect(plan(search)).toMatchObject({ obstacle });
    expect(plan(search).scan).toBeUndefined();
  });

  test('a sort order without an index is reported, and the filters still apply', () => {
    expect(plan('eq/owner=ada&sort=/due&order=desc')).toEqual({
      obstacle: { kind: 'no-index', fields: ['/owner', '/due'] },
      scan: { selection: { index: 'byOwner', equalJson: ['"ada"'] }, isDescending: false },
    });
  });

  test('a query survives the URL, and only two bounds combine on a field', () => {
    const start = fromSearch({ sort: '""', order: 'desc', eq: '1', 'eq/a': '1' });
    const query = ['from', 'to'].reduce(
      (each, operator) => withFilter(each, { path: '/a', operator, text: '2' }),
      start,
    );
    expect(query.filters.map(({ operator, path }) => operator + path)).toEqual([
      'eq',
      'from/a',
      'to/a',
    ]);
    expect(fromSearch(JSON.parse(JSON.stringify(toSearch(query))))).toEqual({ ...query, sort: '' });
  });

  test('a suggested index name is valid and unused', () => {
    expect(suggestName(['/owner'], indexes)).toBe('byOwner2');
    expect(suggestName(['/名前'], [])).toBe('byValue');
  });
});

describe('edits', () => {
  const json = '{ "a": 1.0, "big": 9007199254740993, "10": [ 1e400 ] }';

  test.each([
    ['/a', '2', '{ "a": 2, "big": 9007199254740993, "10": [ 1e400 ] }'],
    ['/a', undefined, '{"big":9007199254740993,"10":[ 1e400 ]}'],
    ['/x~1"', 'null', '{ "a": 1.0, "big": 9007199254740993, "10": [ 1e400 ],"x/\\"":null}'],
    ['', '5', '5'],
  ])('setting %s to %s copies the other fields exactly', (path, value, expected) => {
    expect(applyChanges(json, new Map([[path, value]]))).toBe(expected);
  });

  test.each([
    [['{"a":1,"b":2}'], undefined],
    [['{"a":5,"b":1}'], undefined],
    [['{"a":2,"b":1}'], { kind: 'fields', paths: ['/a'] }],
    [['{"b":1}'], { kind: 'fields', paths: ['/a'] }],
    [['{"a":1}', '{"a":1,"b":2}'], { kind: 'conflict' }],
    [['[1]'], { kind: 'replaced' }],
    [[], { kind: 'gone' }],
  ])('a row that became %j gives the clash %j', (texts, clash) => {
    const changes = new Map([['/a', '5']]);
    expect(findClash(state('{"a":1,"b":1}'), state(...texts), changes)).toEqual(clash);
  });

  test('an untyped draft gives back the value that it was made from', () => {
    const editor = { kind: 'any' };
    const tricky = fc.constantFrom('5', 'null', '', ' a', '"', '[', 'a\nb', '\u202e', '\ud800');
    fc.assert(
      fc.property(fc.oneof(fc.jsonValue(), fc.string(), tricky), (value) => {
        const text = JSON.stringify(value);
        expect(JSON.parse(parseDraft(editor, toDraft(editor, text)).json)).toEqual(
          JSON.parse(text),
        );
      }),
    );
    expect(['"ada"', '"5"', '5'].map(plainText)).toEqual(['ada', '"5"', '5']);
  });

  test.each([
    ['title', '"a\\nb"', 'text'],
    ['title', '"a\\r\\nb"', 'json'],
    ['title', '5', 'json'],
    ['status', '"REMOVED"', 'json'],
    ['due', '"2027-01-02T03:04:00.000Z"', 'date'],
    ['due', '"2027-01-02T03:04:05.678Z"', 'date'],
    ['tags', '["a", "b"]', 'lines'],
    ['tags', '["a",null]', 'json'],
    ['tags', '["a\\nb"]', 'json'],
  ])('the %s %s is edited as %s, which does not alter it', (name, value, kind) => {
    const field = shape.fields.find((each) => each.name === name);
    expect(editorOf(field, shape, value).kind).toBe(kind);
  });

  const submit = (stored, drafts) => {
    const inputs = columnsOf(typed, new Map()).map((column) => inputOf(typed, column, stored));
    const { changes, problems } = readForm(inputs, new Map(Object.entries(drafts)));
    return [Object.fromEntries(changes), [...problems.keys()]];
  };

  test('a new record leaves out blank fields, so that their defaults apply', () => {
    expect(submit(undefined, { '/title': '5', '/due': '2027-01-02T03:04' })).toEqual([
      { '/title': '"5"', '/due': '"2027-01-02T03:04:00.000Z"', '/tags': '[]' },
      [],
    ]);
    const invalid = { '/due': '2027-02-30T00:00', '/size': '1,5', '/extra': '{' };
    expect(submit(undefined, invalid)[1]).toEqual(['/title', '/due', '/size', '/extra']);
  });

  test('an update names only the edited fields, and clears a blank one', () => {
    const stored = '{"title":"","size":1.50,"tags":["a"]}';
    expect(submit(stored, { '/size': '', '/tags': 'a\nb\n' })).toEqual([
      { '/size': 'null', '/tags': '["a","b"]' },
      [],
    ]);
  });
});

describe('rows', () => {
  const row = (key, revision = '1') => ({ key, current: { revision, exists: true } });

  test('the edited row keeps its position when it moves or leaves', () => {
    const pinned = row('b');
    expect(withPinned([row('b', '2'), row('a')], pinned, 1)).toEqual([row('a'), row('b', '2')]);
    expect(withPinned([row('a'), row('c')], pinned, 1)).toEqual([row('a'), pinned, row('c')]);
  });

  test('a saved state replaces only an older one', () => {
    expect(withSaved([row('a', '1')], row('a', '2'))).toEqual([row('a', '2')]);
    expect(withSaved([row('a', '3')], row('a', '2'))).toEqual([row('a', '3')]);
  });

  test.each([
    ['ArrowUp', false, { row: 0, column: 1 }],
    ['PageDown', false, { row: 4, column: 1 }],
    ['End', false, { row: 1, column: 3 }],
    ['Home', true, { row: 0, column: 0 }],
    ['Tab', false, undefined],
  ])('%s (with Control: %s) moves to %j', (key, ctrlKey, position) => {
    expect(move({ row: 1, column: 1 }, { row: 4, column: 3 }, { key, ctrlKey })).toEqual(position);
  });
});

test('every failing field gets its message, and the parts of a field share its input', () => {
  const fields = ['title', 'tags[0]', 'extra.a.b', 'tags[2]'].map((path) => ({
    path,
    message: 'No.',
  }));
  const error = { code: 'BAD_USER_INPUT', message: 'all', details: { field: 'title', fields } };
  expect(Object.fromEntries(fieldErrors(error, typed))).toEqual({
    '/title': 'No.',
    '/tags': 'tags[0]: No. tags[2]: No.',
    '/extra': 'extra.a.b: No.',
  });
});

test.each([
  ['Decimal', ' +1.50 ', { json: '"1.50"' }],
  ['BigInt', '9007199254740993', { json: '"9007199254740993"' }],
  ['BigInt', '1.5', { problem: expect.stringContaining('Enter an integer') }],
  ['Date', '2026-02-30', { problem: expect.stringContaining('Enter a date') }],
])('the editor of a %s reads "%s"', (name, draft, parsed) => {
  expect(parseDraft(editorOf({ type: { kind: 'scalar', name } }, {}, undefined), draft)).toEqual(
    parsed,
  );
});
