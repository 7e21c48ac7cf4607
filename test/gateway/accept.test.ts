import { describe, expect, test } from '@jest/globals';
import {
  negotiateMediaType,
  mediaTypes,
  selectMediaType,
} from '../../src/api/gateway/graphql-http/accept.ts';

const [json, graphql, events] = mediaTypes;

describe('media type negotiation', () => {
  test.each([
    [undefined, json],
    ['*/*', json],
    ['application/*', json],
    ['text/html, */*;q=0.8', json],
    ['application/json, text/plain, */*', json],
    [graphql, graphql],
    [`${graphql}, ${json}`, graphql],
    [`${json}, ${graphql}`, json],
    [`${graphql},${json};q=0.9`, graphql],
    [`${graphql};q=0.3, ${json};q=0.9`, json],
    [`${json};q=0, */*`, graphql],
    [`*/*, ${graphql}`, graphql],
    ['Application/JSON; charset=utf-8', json],
    ['text/*', events],
    [`multipart/mixed, ${json}`, json],
    ['application/graphql+json', undefined],
    ['text/html', undefined],
    [`${json};q=0`, undefined],
    ['', undefined],
    [';;,,=', undefined],
  ])('%s → %s', (accept, type) => {
    expect([negotiateMediaType(accept), selectMediaType(accept ?? '*/*', mediaTypes)]).toEqual([
      type,
      type,
    ]);
  });
});
