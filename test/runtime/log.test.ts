import { expect, test } from '@jest/globals';
import { createLog } from '../../src/base/runtime/log.ts';

function logged(fields: object) {
  let line = '';
  createLog('info', { write: (text) => void (line = text) }).warn(fields, 'failed');
  return JSON.parse(line);
}

test.each(['err', 'error'])(
  'an Error in `%s` is logged with its message and without secrets',
  (field) => {
    const error = Object.assign(new Error('disk full'), { code: '53100', password: 'secret' });
    expect(logged({ [field]: error })[field]).toMatchObject({
      message: 'disk full',
      code: '53100',
      password: '[hidden]',
    });
  },
);

test('a string in `error` is logged unchanged', () => {
  expect(logged({ error: 'disk full' }).error).toBe('disk full');
});
