import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import {
  NotInstalledError,
  type Contender,
  type Running,
  type Template,
} from '../harness/contender.ts';
import { filler, keyAt } from '../harness/load.ts';
import { postJson } from '../harness/post.ts';
import { startServer, type Server } from '../harness/process.ts';
import { etcdBank } from '../datasets/banks.ts';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';

/** Keys have 12 characters, so a key's base64 is a prefix of its value's. */
const pair = '"key":"([^"]+)".-"value":"([^"]+)"';
const make = (path: string, body: string, answer: Template['answer']): Template => ({
  path,
  body,
  answer,
});
const get = make('/v3/kv/range', '{"key":"{{key}}"}', { pair });
const put = make('/v3/kv/put', '{"key":"{{key}}","value":"{{value}}"}', {
  marks: ['^{"header":%b{}}%s*$'],
});
const many = Array.from({ length: 20 }, () => '{"request_range":{"key":"{{key}}"}}').join(',');
const operations: Running['operations'] = {
  get,
  getLinearizable: get,
  // A `serializable` read returns this node's state, which may be stale.
  getOne: make('/v3/kv/range', '{"key":"{{key}}","serializable":true}', { pair }),
  put,
  putVersion: put,
  putLinearizable: put,
  putRegister: put,
  putLeader: put,
  getMany: make('/v3/kv/txn', `{"success":[${many}]}`, { pair, pairs: 20 }),
  // etcd counts every key up to `range_end`, whatever the limit, so the range ends where the page does.
  range: {
    ...make('/v3/kv/range', '{"key":"{{key}}","range_end":"{{end}}"}', { pair, pairs: 50 }),
    span: 50,
  },
};

/** Three etcd nodes behind the HTTP/JSON gateway. All requests go to the leader, which saves etcd a hop. */
export const etcd: Contender = {
  name: 'etcd',
  description: 'etcd, three nodes, HTTP/JSON gateway at the leader',
  async start({ directory, keys }) {
    const version = spawnSync('etcd', ['--version'], { encoding: 'utf8' });
    if (version.error)
      throw new NotInstalledError('etcd is not installed: apt-get install etcd-server (Debian)');
    const ports = await findFreePorts([
      undefined,
      undefined,
      undefined,
      undefined,
      undefined,
      undefined,
    ]);
    const peers = [0, 1, 2].map((n) => `http://127.0.0.1:${ports[n + 3]}`);
    const cluster = peers.map((url, n) => `n${n}=${url}`).join(',');
    const nodes = await Promise.all(
      peers.map((peer, n) => {
        const client = `http://127.0.0.1:${ports[n]}`;
        return startServer(
          ['etcd', '--name', `n${n}`, '--data-dir', join(directory, `n${n}`),
            '--listen-client-urls', client, '--advertise-client-urls', client,
            '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer,
            '--initial-cluster', cluster, '--initial-cluster-state', 'new'], // prettier-ignore
          { ready: /ready to serve client requests()/ },
        );
      }),
    );
    const origin = await leader(ports.slice(0, 3).map((port) => `http://127.0.0.1:${port}`));
    await fill(origin, keys);
    return running(origin, nodes);
  },
};

function running(origin: string, nodes: readonly Server[]): Running {
  return {
    origin,
    operations,
    encoding: 'base64',
    bank: etcdBank(origin),
    pids: () => nodes.map(({ pid }) => pid),
    async stop() {
      await Promise.all(nodes.map((node) => node.stop()));
    },
  };
}

async function leader(origins: readonly string[]): Promise<string> {
  for (const origin of origins) {
    const response = await fetch(`${origin}/v3/maintenance/status`, { method: 'POST', body: '{}' });
    const status = (await response.json()) as { leader: string; header: { member_id: string } };
    if (status.leader === status.header.member_id) return origin;
  }
  throw new Error('the three nodes of etcd have no leader');
}

async function fill(origin: string, keys: number): Promise<void> {
  const code = (text: string): string => Buffer.from(text).toString('base64');
  const putAt = (number: number): object => ({
    request_put: { key: code(keyAt(number)), value: code(keyAt(number) + filler(100)) },
  });
  const maxOperations = 128; // etcd's default limit for a transaction
  for (let from = 0; from < keys; from += maxOperations) {
    const length = Math.min(maxOperations, keys - from);
    const success = Array.from({ length }, (_, index) => putAt(from + index));
    const text = await postJson(`${origin}/v3/kv/txn`, { success });
    if (!text.includes('"succeeded":true')) throw new Error(`cannot fill: ${text}`);
  }
}
