import { StoreError } from '../../../src/base/errors.ts';
import { defaultSetting, type Scenario } from '../scenario.ts';
import { caller, Expectations, finalValues, Writer } from './writer.ts';

const expectations = new Expectations();

/** Clients resolve every write: those that succeeded at ONE, and changes of a shared document. */
export const resolveSafely: Scenario = {
  name: 'resolve-safely',
  guarantee: 'resolveWrite destroys no acknowledged write, and is right about documents',
  checker: 'what was acknowledged or resolved as done is there, and what was NEVER is not',
  setting: {
    requestMs: 300,
    weather: { ...defaultSetting.weather, loss: 0.02, nearMs: 4, farMs: 30 },
  },
  faults: { strand: 3, isolate: 3, oneWay: 6, crash: 1, everyMs: 200, lastMs: 1_500 },
  async setup(world) {
    await world.createKeyspace('t', 'values', {});
    await world.createKeyspace('t', 'documents', { conflicts: 'MERGE' });
  },
  clients: (world) => Promise.all(Array.from({ length: 6 }, () => work(new Writer(world)))),
  check: expectations.violations,
};

async function work(writer: Writer): Promise<void> {
  for (let done = 0; done < 10 && writer.world.admit(); done += 1) {
    await writer.think(30);
    await writeAndResolve(
      writer,
      writer.pick(['values', 'documents']),
      `m${writer.world.newValue()}`,
    );
  }
}

export async function writeAndResolve(
  writer: Writer,
  keyspace: string,
  name: string,
): Promise<void> {
  const { world } = writer;
  const isDocument = keyspace === 'documents';
  const at = { keyspace, key: isDocument ? 'shared' : name };
  const put = { ...at, value: JSON.stringify({ [name]: 1 }) };
  const level = isDocument ? writer.pick(['ONE', 'QUORUM'] as const) : 'ONE';
  const written = await writer.send(`put ${name}`, (store) => store.put(caller, put, { level }));
  const writeId = written instanceof StoreError ? written.details['writeId'] : written.writeId;
  if (typeof writeId !== 'string') return;
  const resolution = await writer.retry(
    `resolve ${name}`,
    (store) => store.resolveWrite(caller, { ...at, writeId }, { timeoutMs: 1_000 }),
    2,
  );
  const isThere = () => name in (finalValues(world, keyspace, at.key)[0] ?? {});
  if (!(written instanceof StoreError))
    expectations.add(world, () => !isThere() && `the acknowledged ${name} is lost`);
  if (resolution)
    expectations.add(world, () => {
      const state = isThere() ? 'there' : 'missing';
      return isThere() === (resolution === 'NEVER') && `${name} is ${resolution}, and ${state}`;
    });
}
