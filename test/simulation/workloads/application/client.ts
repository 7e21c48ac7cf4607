import type { Random } from '../../../../src/base/runtime/random.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import {
  links,
  server,
  type ApplicationHistory,
  type Fields,
  type ModelName,
  type Subject,
  type View,
  type Write,
} from '../../checkers/application/history.ts';
import { missingCard } from '../../checkers/application/marks.ts';
import { faultCodes } from '../indexes/driver.ts';
import {
  mutation,
  putMany,
  queries,
  rootFieldOf,
  subscriptions,
  type Reading,
  type Target,
} from './documents.ts';
import type { Driver, Request, Response, ResponseError } from './driver.ts';

/** Who sends a request, and at which level. */
export interface Sender {
  readonly user: string;
  readonly level: LevelName;
}

/** A write that can be attempted any number of times, at any gateway. */
export interface Submission {
  readonly subject: Subject;
  readonly write: Write;
  /** Resolves to false if a fault got in the way, so that another attempt makes sense. */
  attempt(gateway?: number): Promise<boolean>;
}

/** Error codes that concurrent users explain. */
const refusals = ['FORBIDDEN', 'NOT_FOUND', 'CONFLICT'];

/** Sends the application's requests, and records in the history what they did and showed. */
export class Client {
  readonly driver: Driver;
  readonly history: ApplicationHistory;
  readonly #random: Random;
  /** Records with a lower serial number belong to an earlier history. */
  readonly #firstSerial: number;

  constructor(driver: Driver, history: ApplicationHistory, random: Random) {
    this.driver = driver;
    this.history = history;
    this.#random = random;
    this.#firstSerial = driver.newId();
  }

  create(sender: Sender, model: ModelName, fields: Fields): Submission {
    const serial = this.driver.newId();
    const subject = { model, serial, owner: sender.user, id: undefined, writes: [], views: [] };
    this.history.subjects.set(serial, subject);
    return this.#typed(sender, subject, 'create', { serial, title: `new ${serial}`, ...fields });
  }

  update(sender: Sender, subject: Subject, input: Fields): Submission {
    return this.#typed(sender, subject, 'update', input);
  }

  delete(sender: Sender, subject: Subject): Submission {
    return this.#typed(sender, subject, 'delete', {});
  }

  /** Stores a whole record under its ID, whether or not that exists. */
  import(level: LevelName, subject: Subject, value: Fields): Submission {
    const write = this.begin(subject, { action: 'import', user: server, input: value });
    const item = { key: subject.id, value, overwrite: true, idempotencyKey: keyOf(write) };
    const variables = { model: subject.model, items: [item], level };
    const attempt = async (gateway = this.#anyGateway()) => {
      write.possibleAttempts += 1;
      const request = { user: server, gateway, document: putMany, variables };
      const { data, errors } = await this.send(request);
      const { receipt, error } = data?.result?.results[0] ?? {};
      const itemError = error && { message: error.message, extensions: error };
      if (itemError) this.classify(request, itemError);
      return this.settle(write, receipt?.level, itemError ?? errors?.[0]);
    };
    return { subject, write, attempt };
  }

  /** Reads a record, or a list that may contain it. Returns the record if the response has it. */
  async read(
    { user, level, gateway = this.#anyGateway() }: Sender & { gateway?: number },
    subject: Subject,
    via: keyof typeof queries,
  ): Promise<Fields | undefined> {
    const query: Reading = queries[via];
    const { document, variables } = query.request(targetOf(subject));
    const start = this.driver.tick();
    const request = { user, gateway, document, variables: { ...variables, level } };
    const { data, errors } = await this.send(request);
    if (!data || errors) return undefined;
    const view = { user, level, via, start, end: this.driver.tick() };
    const records = query.recordsIn(data.result).filter(Boolean);
    for (const record of records) this.observe(record, view);
    const found = records.find(({ id }) => id === subject.id);
    if (!found && query.isComplete?.(targetOf(subject), data.result))
      subject.views.push({ ...view, record: null });
    return found;
  }

  /** Returns a function that ends the subscription. */
  subscribe(
    user: string,
    subject: Subject,
    via: keyof typeof subscriptions,
    {
      gateway = this.#anyGateway(),
      onEvent,
    }: { gateway?: number; onEvent?: (type: string, records: readonly Fields[]) => void } = {},
  ): () => void {
    const { request: requestFor, recordsIn } = subscriptions[via];
    const request = { user, gateway, ...requestFor(targetOf(subject)) };
    const start = this.driver.tick();
    return this.driver.subscribe(request, ({ data, errors = [] }) => {
      for (const error of errors) this.classify(request, error);
      // An event can be late, so it promises no more than a read at ONE.
      const view = { user, level: 'ONE', via, start, end: this.driver.tick() } as const;
      const records = data?.result ? recordsIn(data.result).filter(Boolean) : [];
      for (const record of records) this.observe(record, view);
      onEvent?.(data?.result?.__typename ?? 'error', records);
    });
  }

  /** Adds a record from a response to the history, and returns its subject. */
  observe(record: Fields, view: Omit<View, 'record'>): Subject | undefined {
    const { id, serial } = record as { id: string; serial: number };
    if (serial < this.#firstSerial) return undefined;
    const subject = this.history.subjects.get(serial);
    if (subject) subject.id ??= id;
    if (subject?.id === id) {
      subject.views.push({ ...view, record });
      return subject;
    }
    const problem = subject ? 'was created twice' : 'was never created';
    this.history.misfits.push(`the record ${JSON.stringify(record)} ${problem}`);
    return undefined;
  }

  /** Sends a request, and reports the errors that nothing explains. */
  async send(request: Omit<Request, 'gateway'> & { gateway?: number }): Promise<Response> {
    const addressed = { ...request, gateway: request.gateway ?? this.#anyGateway() };
    const response = await this.driver.send(addressed);
    for (const error of response.errors ?? []) this.classify(addressed, error);
    return response;
  }

  #typed(
    { user, level }: Sender,
    subject: Subject,
    action: 'create' | 'update' | 'delete',
    input: Fields,
  ): Submission {
    const write = this.begin(subject, { action, user, input });
    const document = mutation(action, subject.model);
    const variables = { id: subject.id, input, key: keyOf(write), level };
    const attempt = async (gateway?: number) => {
      write.possibleAttempts += 1;
      const { data, errors } = await this.send({ user, gateway, document, variables });
      const { id, receipt, record } = data?.result ?? {};
      subject.id ??= id;
      // The response to a retry can show the record as the first attempt left it.
      const view = { user, level: 'ONE', via: `result of ${action} ${write.number}` } as const;
      if (record) this.observe(record, { ...view, start: write.start, end: this.driver.tick() });
      return this.settle(write, receipt?.level, errors?.[0]);
    };
    return { subject, write, attempt };
  }

  begin(subject: Pick<Subject, 'writes'>, facts: Pick<Write, 'action' | 'user' | 'input'>): Write {
    const { driver } = this;
    const write = { ...facts, number: driver.newId(), start: driver.tick(), possibleAttempts: 0 };
    subject.writes.push(write);
    return write;
  }

  settle(write: Write, level: LevelName | undefined, error: ResponseError | undefined): boolean {
    if (level) write.acknowledged ??= { level, end: this.driver.tick() };
    else if (error?.extensions.outcome === 'NONE') write.possibleAttempts -= 1;
    return level !== undefined || !faultCodes.includes(error?.extensions.code ?? '');
  }

  classify({ user, document, variables }: Request, { message, extensions }: ResponseError): void {
    const { code } = extensions;
    if (faultCodes.includes(code) || refusals.includes(code)) return;
    if (message.includes(`"${missingCard}" does not exist`)) return;
    const request = `${rootFieldOf(document)} by ${user} with ${JSON.stringify(variables)}`;
    if (code === 'INVALID_RECORD') this.history.misfits.push(`${request}: ${message}`);
    else this.driver.report(`no fault explains ${code} for ${request}: ${message}`);
  }

  #anyGateway(): number {
    return Math.floor(this.#random.next() * this.driver.gateways);
  }
}

function keyOf({ number }: Write): string {
  return `write-${number}`;
}

function targetOf({ model, id, writes }: Subject): Target {
  const { field = '', onDelete } = links[model] ?? {};
  const parentId = writes[0]!.input[field];
  const hasMoved = writes.some(({ input }) => field in input && input[field] !== parentId);
  return { model, id: id!, parentId, mayHaveLeft: hasMoved || onDelete === 'SET_NULL' };
}
