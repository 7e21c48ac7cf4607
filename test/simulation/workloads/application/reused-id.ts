import { server } from '../../checkers/application/history.ts';
import type { World } from '../../world/world.ts';
import type { Application } from './application.ts';
import type { Episode } from './episodes.ts';
import { tenant } from './simulated-driver.ts';

const id = 'reused';
const documents = {
  create: `mutation ($key: String) { createTopic(input: { id: "${id}" }, idempotencyKey: $key) { id } }`,
  delete: `mutation ($key: String) { deleteTopic(id: "${id}", idempotencyKey: $key) { id } }`,
  vote: `mutation ($by: Int!) { updateTopic(id: "${id}", input: { votes: { increment: $by } }, consistency: ONE) { id } }`,
  read: `{ topic(id: "${id}", consistency: ALL) { votes } }`,
};
/** The second gateway is the one that is cut off. The first keeps a majority. */
const [connected, cutOff] = [0, 1];
/** More than start a confirmation. */
const votesPerPhase = 36;

/** A gateway keeps voting for a record that it cannot know was deleted and created again. */
export const reuseCountedId: Episode = async (app, world) => {
  if (!(await insist(app, 'create', 'first'))) return;
  await vote(app, 1_000_000);
  await readVotes(app);
  const reconnect = await cutOffMinority(world);
  await vote(app, 1_000);
  const settle = () => world.sleep(2 * world.options.skewMaxMs + 2_000);
  await settle();
  const isReplaced =
    (await insist(app, 'delete', 'first')) && (await insist(app, 'create', 'next'));
  await settle();
  const acknowledged = await vote(app, 1);
  reconnect();
  const votes = await readVotes(app);
  if (!isReplaced || acknowledged === 0) world.problems.push('too few votes under a reused ID');
  else if (votes < acknowledged || votes > votesPerPhase)
    world.problems.push(`a reused ID has ${votes} votes after ${acknowledged} were acknowledged`);
};

async function insist(app: Application, action: string, name: string): Promise<boolean> {
  const request = { document: documents[action], variables: { key: `${action} ${name}` } };
  for (let done = 0; done < 20; done += 1) {
    if (!(await app.client.send({ ...request, user: server, gateway: connected })).errors)
      return true;
    await app.driver.sleep(500);
  }
  return false;
}

/** Returns how many votes were acknowledged. */
async function vote(app: Application, by: number): Promise<number> {
  const request = { user: server, gateway: cutOff, document: documents.vote, variables: { by } };
  let acknowledged = 0;
  for (let nth = 0; nth < votesPerPhase; nth += 1)
    if (!(await app.client.send(request)).errors) acknowledged += 1;
  return acknowledged;
}

async function readVotes(app: Application): Promise<number> {
  for (; ; await app.driver.sleep(500)) {
    const { data, errors } = await app.client.send({
      user: server,
      document: documents.read,
      variables: {},
    });
    if (data && !errors) return data.topic?.votes ?? -1;
  }
}

/** Leaves one gateway with its region, or with one of the record's replicas. Returns a function that ends this. */
async function cutOffMinority(world: World): Promise<() => void> {
  const { network, gateways, options } = world;
  if (options.regions) return network.cutRegion('us', 'both');
  const { directory, cluster } = gateways[connected].assembled;
  const keyspace = await directory.require(tenant, 'Topic');
  const [{ replica }] = cluster.placeKey(keyspace, id).targets;
  for (const [index, { name }] of gateways.entries())
    for (const { id: other } of world.servers)
      if ((index === cutOff) !== (other === replica.id)) network.cut(name, other);
  return () => network.heal();
}
