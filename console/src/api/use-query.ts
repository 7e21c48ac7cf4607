import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { request, RequestError, type Send } from './client.ts';
import type { TypedDocumentString } from './operations.generated.ts';
import { Poller } from './poller.ts';

export interface QueryResult<Data> {
  /** The latest result. It is kept while a newer request is in flight or has failed, unless access was denied. */
  readonly data: Data | undefined;
  /** False until a request with the current variables has finished. */
  readonly isCurrent: boolean;
  readonly error: RequestError | undefined;
  readonly refetch: () => void;
}

interface State<Data> {
  readonly variablesKey: string;
  readonly data?: Data | undefined;
  readonly error?: RequestError | undefined;
}

/**
 * Runs a query and repeats it every `pollIntervalMs`. Skips the query if `variables` is undefined. A hidden page
 * fetches only once, and catches up when it becomes visible.
 */
export function useQuery<Data, Variables extends Readonly<Record<string, unknown>>>(
  document: TypedDocumentString<Data, Variables>,
  variables: Variables | undefined,
  pollIntervalMs?: number,
  send: Send = request,
): QueryResult<Data> {
  const load = variables && (() => send(document, variables));
  return useLoader(JSON.stringify([document.toString(), variables]), load, pollIntervalMs);
}

/** Like `useQuery`, for a result that can take several requests. It loads again when `key` changes. */
export function useLoader<Data>(
  key: string,
  load: (() => Promise<Data>) | undefined,
  pollIntervalMs?: number,
): QueryResult<Data> {
  const [state, setState] = useState<State<Data>>({ variablesKey: key });
  const loadRef = useRef(load);
  loadRef.current = load;
  const triggerRef = useRef<() => void>(() => undefined);
  useEffect(() => {
    const controller = new AbortController();
    let hasFetched = false;
    let isDue = false;
    const poller = new Poller(async () => {
      if (!loadRef.current) return;
      isDue = hasFetched && window.document.hidden;
      if (isDue) return;
      hasFetched = true;
      const next = await loadRef.current().then(
        (data) => (): State<Data> => ({ variablesKey: key, data }),
        (error: unknown) => (previous: State<Data>) => toErrorState(previous, key, error),
      );
      if (!controller.signal.aborted) setState(next);
    }, pollIntervalMs);
    triggerRef.current = () => poller.trigger();
    poller.trigger();
    const onVisibilityChange = (): void => {
      if (isDue) poller.trigger();
    };
    window.document.addEventListener('visibilitychange', onVisibilityChange, {
      signal: controller.signal,
    });
    return () => {
      controller.abort();
      poller.stop();
    };
  }, [key, pollIntervalMs]);
  const refetch = useCallback(() => triggerRef.current(), []);
  return { data: state.data, isCurrent: state.variablesKey === key, error: state.error, refetch };
}

function toErrorState<Data>(previous: State<Data>, key: string, error: unknown): State<Data> {
  const requestError =
    error instanceof RequestError ? error : new RequestError('INTERNAL', String(error));
  const data = requestError.code === 'FORBIDDEN' ? undefined : previous.data;
  return { variablesKey: key, data, error: requestError };
}
