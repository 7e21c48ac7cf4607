import { expect, test } from '@jest/globals';
import { admin, codeOf, user, valuesOf, withAccess } from './support.ts';

const operations = ['CREATE', 'UPDATE', 'DELETE'];
const rules = operations.map((name) => ({
  keys: '**',
  allow: [name],
  when: `'${name}' in auth.may`,
}));
const userWho = (may) => user('ada', { may });
const ttl = { ttlSeconds: 60 };
const keep = { keepExpiry: true };
const edit = { changes: [{ kind: 'set', path: '/a', value: '2' }] };

test.each([
  ['absent', {}, {}, 'CREATE'],
  ['absent', ttl, {}, 'CREATE DELETE'],
  ['absent', { ...ttl, ...keep }, {}, 'CREATE DELETE'],
  ['permanent', {}, {}, 'UPDATE'],
  ['permanent', ttl, {}, 'UPDATE DELETE'],
  ['permanent', { ...ttl, ...keep }, {}, 'UPDATE'],
  ['expiring', {}, {}, 'UPDATE CREATE'],
  ['expiring', keep, {}, 'UPDATE'],
  ['expiring', ttl, {}, 'UPDATE DELETE CREATE'],
  ['expiring', { ...ttl, ...keep }, {}, 'UPDATE'],
  ['expiring', {}, { defaultTtlSeconds: 60 }, 'UPDATE'],
  ['expiring', ttl, { defaultTtlSeconds: 60 }, 'UPDATE DELETE CREATE'],
  ['expiring', edit, { conflicts: 'MERGE' }, 'UPDATE'],
])(
  'a write to a key that is %s, with %j in a keyspace with %j, requires exactly %s',
  (state, args, settings, names) =>
    withAccess(
      async ({ here }) => {
        if (state !== 'absent')
          await here.put(admin, 'k', { a: 1 }, state === 'expiring' ? ttl : {});
        const write = (may) =>
          codeOf(
            args.changes
              ? here.call('update')(userWho(may), { key: 'k', ...args })
              : here.put(userWho(may), 'k', { a: 2 }, { overwrite: true, ...args }),
          );
        const required = names.split(' ');
        for (const missing of required)
          expect(await write(operations.filter((name) => name !== missing))).toBe('FORBIDDEN');
        expect(await write(required)).toBe('OK');
      },
      { rules, ...settings },
    ),
);

test.each(['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'])(
  'under %s, a denied write passes only as a retry, which changes nothing',
  (conflicts) =>
    withAccess(
      async ({ here }) => {
        const put = (may, value, idempotencyKey) =>
          codeOf(here.put(userWho(may), 'k', value, { idempotencyKey }));
        expect(await put(operations, 1, 'first')).toBe('OK');
        await here.put(admin, 'k', 2, { overwrite: true });
        expect(await put([], 1, 'first')).toBe('OK');
        expect(await put([], 3, 'first')).toBe('BAD_USER_INPUT');
        expect(await put([], 1, 'second')).toBe('FORBIDDEN');
        expect(valuesOf(await here.get(admin, 'k'))).toEqual([2]);
      },
      { conflicts, rules: [{ keys: '**', allow: operations, when: 'size(auth.may) > 0' }] },
    ),
);
