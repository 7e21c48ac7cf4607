import { Agent, request } from 'node:http';
import { secretAt } from './load.ts';

const agent = new Agent({ keepAlive: true });

/** Sends a request, by default as the first tenant. Avoids `fetch`, which would use more CPU than the gateway. */
export function post(origin: string, body: object, secret = secretAt(0)): Promise<string> {
  return postJson(`${origin}/graphql`, body, { authorization: `Bearer ${secret}` });
}

/** Sends JSON to any server, and returns the response's text. */
export function postJson(
  url: string,
  body: object,
  extraHeaders: Record<string, string> = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const headers = { 'content-type': 'application/json', ...extraHeaders };
    const sent = request(url, { method: 'POST', agent, headers }, (got) => {
      let text = '';
      got.setEncoding('utf8');
      got.on('data', (part: string) => (text += part));
      got.on('end', () => resolve(text));
      got.on('error', reject);
    });
    sent.on('error', reject);
    sent.end(JSON.stringify(body));
  });
}

/**
 * Returns a Lua pattern for a response to the first field of `query`. In a mix of operations, it prevents a page with
 * too few rows from passing as the response to a write.
 */
export function rootField(query: string): string {
  return `^{"data":{"${/\{\s*(\w+)/.exec(query)?.[1] ?? ''}":`;
}
