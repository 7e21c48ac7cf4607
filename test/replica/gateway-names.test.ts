import { expect, test } from '@jest/globals';
import { gatewayLevel } from '../../src/replication/replica/gateway-level.ts';
import {
  gatewayName,
  levelOfSession,
} from '../../src/replication/replica/postgres/gateway-names.ts';

test.each([
  ['quorate', 0],
  ['quorate-gateway', 1],
  ['quorate-gateway - 10.0.0.7:51234', 1],
  ['quorate-gateway-12', 12],
  [gatewayName, gatewayLevel],
])('a session named "%s" is a gateway of level %d', (name, level) => {
  expect(levelOfSession(name)).toBe(level);
});

test.each(['', 'psql', 'quorate feed', 'quorate-migrate', 'quorate-gateway-x', 'my-quorate'])(
  'a session named "%s" is not a gateway',
  (name) => {
    expect(levelOfSession(name)).toBeUndefined();
  },
);
