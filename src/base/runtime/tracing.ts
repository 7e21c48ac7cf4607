/** Low-cardinality span attributes. Spans leave the process, so never include keys, values or credentials. */
export type Attributes = Readonly<Record<string, string | number | boolean | undefined>>;

export interface Span {
  set(attributes: Attributes): void;
  fail(code: string): void;
}

/** W3C Trace Context headers from the caller. Malformed values are ignored. */
export interface RemoteTrace {
  readonly traceparent: string;
  readonly tracestate?: string | undefined;
}

/**
 * Injected tracer. Only `assembly/` knows where spans are exported.
 *
 * Disabled tracing must cost nothing, so check `isOn` before computing attributes.
 */
export interface Tracing {
  readonly isOn: boolean;
  /** Runs `work` in a root span, continuing the caller's trace if there is one. */
  request<T>(
    options: { readonly name: string; readonly from?: RemoteTrace | undefined },
    work: (span: Span) => Promise<T>,
  ): Promise<T>;
  /**
   * Runs `work` in a child of the current span, and fails the span if `work` rejects. Creates no span outside a
   * request.
   */
  span<T>(name: string, attributes: Attributes, work: (span: Span) => Promise<T>): Promise<T>;
}

const noSpan: Span = { set: () => undefined, fail: () => undefined };

export const noTracing: Tracing = {
  isOn: false,
  request: (_options, work) => work(noSpan),
  span: (_name, _attributes, work) => work(noSpan),
};
