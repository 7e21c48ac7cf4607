import { IncomingMessage, ServerResponse } from 'node:http';
import { readChunks, type ByteBudget } from '../body.ts';
import { NodeRequest, type IncomingRequest } from '../graphql-http/incoming-request.ts';

/** Yoga's server context, which has `req` and `res` under Node. Fastify wraps them, and names the second `reply`. */
export interface ServerContext {
  readonly req?: unknown;
  readonly res?: unknown;
  readonly reply?: unknown;
}

/** Thrown if the application consumed the body before Quorate saw it. The message is for the operator. */
const parsedBodyMessage =
  'the request body was already parsed, which would round large numbers; mount Quorate before express.json(), or give Fastify a pass-through content type parser';

/** A request as Yoga sees it. Under Node, the underlying streams give control over the connection. */
export class FetchRequest implements IncomingRequest {
  readonly node: NodeRequest | undefined;
  readonly #request: Request;
  #closeTasks: (() => void)[] | undefined = [];

  constructor(request: Request, { req, res, reply }: ServerContext) {
    this.#request = request;
    const [nodeRequest, nodeResponse] = [unwrap(req), unwrap(res ?? reply)];
    if (nodeRequest instanceof IncomingMessage && nodeResponse instanceof ServerResponse) {
      this.node = new NodeRequest(nodeRequest, nodeResponse as ServerResponse);
      this.node.onClose(() => this.close());
    } else {
      // Nothing reads or cancels the response to an aborted request.
      const { signal } = request;
      const close = (): void => this.close();
      signal.addEventListener('abort', close);
      this.onClose(() => signal.removeEventListener('abort', close));
      if (signal.aborted) close();
    }
  }

  get method(): string {
    return this.#request.method;
  }

  get arrivedMs(): number | undefined {
    return this.node?.arrivedMs;
  }

  header(name: string): string | undefined {
    return this.#request.headers.get(name) ?? undefined;
  }

  async readBody(maxBytes: number, budget: ByteBudget): Promise<string> {
    const { node } = this;
    if (!node) return readChunks(this.#request.body ?? [], maxBytes, budget);
    const { readableDidRead, readableEnded } = node.request;
    if (!readableDidRead) return readableEnded ? '' : node.readBody(maxBytes, budget);
    const { body } = node.request as { body?: unknown };
    if (body !== undefined && typeof body !== 'string' && !Buffer.isBuffer(body))
      throw new Error(parsedBodyMessage);
    // Node destroys a stream just after `end`. Reading it before then would wait for another `end`.
    await Promise.resolve();
    // The Fetch request has the bytes if the application kept them, or if a plugin read them.
    const bytes = Buffer.from(await this.#request.arrayBuffer());
    if (bytes.length === 0) throw new Error(parsedBodyMessage);
    return readChunks([bytes], maxBytes, budget);
  }

  dropBody(): number {
    return this.node?.dropBody() ?? Infinity;
  }

  onClose(task: () => void): void {
    if (this.#closeTasks) this.#closeTasks.push(task);
    else task();
  }

  isClosed(): boolean {
    return this.#closeTasks === undefined;
  }

  isComplete(): boolean {
    return this.node?.isComplete() ?? false;
  }

  closeConnection(): void {
    this.node?.closeConnection();
  }

  /** Runs the close tasks once. Under Node, this happens when the response closes. */
  close(): void {
    const tasks = this.#closeTasks ?? [];
    this.#closeTasks = undefined;
    for (const task of tasks) task();
  }
}

function unwrap(container: unknown): unknown {
  return (container as { raw?: unknown } | undefined)?.raw ?? container;
}
