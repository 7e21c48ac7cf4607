import type { IncomingMessage, ServerResponse } from 'node:http';
import { readBody, type ByteBudget } from '../body.ts';
import type { TimedResponse } from '../gateway-response.ts';

/** A request from Node or from the Fetch API, as admission sees it. */
export interface IncomingRequest {
  readonly method: string | undefined;
  /** Monotonic time. Undefined if another application's server received the request. */
  readonly arrivedMs: number | undefined;
  header(name: string): string | undefined;
  readBody(maxBytes: number, budget: ByteBudget): Promise<string>;
  /** Discards an unread body as it arrives. Returns the bytes that may stay in memory, such as those read before. */
  dropBody(): number;
  /** Runs `task` when the response has been sent or the client has gone, immediately if that has happened. */
  onClose(task: () => void): void;
  isClosed(): boolean;
  /** Whether the whole body is known to have arrived. */
  isComplete(): boolean;
  /** Closes the connection after the response, because the rest of the body will not be used. */
  closeConnection(): void;
}

export class NodeRequest implements IncomingRequest {
  readonly request: IncomingMessage;
  readonly response: TimedResponse;

  constructor(request: IncomingMessage, response: ServerResponse) {
    this.request = request;
    this.response = response;
  }

  get method(): string | undefined {
    return this.request.method;
  }

  get arrivedMs(): number | undefined {
    return this.response.arrivedMs;
  }

  header(name: string): string | undefined {
    const value = this.request.headers[name];
    return Array.isArray(value) ? value[0] : value;
  }

  readBody(maxBytes: number, budget: ByteBudget): Promise<string> {
    return readBody(this.request, maxBytes, budget);
  }

  dropBody(): number {
    if (this.request.readableDidRead) return Number(this.header('content-length') ?? Infinity);
    this.request.resume();
    return 0;
  }

  onClose(task: () => void): void {
    if (this.response.closed) task();
    else this.response.on('close', task);
  }

  isClosed(): boolean {
    return this.response.closed;
  }

  isComplete(): boolean {
    return this.request.complete;
  }

  closeConnection(): void {
    if (!this.response.headersSent) this.response.setHeader('connection', 'close');
  }
}
