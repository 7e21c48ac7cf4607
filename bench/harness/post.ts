import { Agent, request } from 'node:http';
import { secretAt } from './load.ts';

const agent = new Agent({ keepAlive: true });

/** One request of the first tenant. Not by `fetch`, which would take more of the machine than the gateway does. */
export function post(origin: string, body: object): Promise<string> {
  return new Promise((resolve, reject) => {
    const headers = {
      'content-type': 'application/json',
      authorization: `Bearer ${secretAt(0)}`,
    };
    const sent = request(`${origin}/graphql`, { method: 'POST', agent, headers }, (got) => {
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
