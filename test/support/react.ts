import type { ApolloClient } from '@apollo/client';
import { ApolloProvider } from '@apollo/client/react';
import { Window } from 'happy-dom';
import { createElement, StrictMode } from 'react';

// React checks for a DOM when it loads.
const window = new Window();
Object.assign(globalThis, { window, document: window.document });
const { createRoot } = await import('react-dom/client');
const { flushSync } = await import('react-dom');

const roots = new Set<{ unmount(): void }>();
// Jest's runner removes the DOM after each file, so nothing may render later. Other programs keep it.
globalThis.jestGlobals?.afterAll(() => roots.forEach((root) => root.unmount()));

/** A mounted hook, with its latest result and all earlier results. */
export interface MountedHook<T> {
  readonly now: T;
  readonly seen: T[];
  /** Renders again, for example after the hook's arguments change. */
  rerender(): void;
  close(): void;
}

/** Mounts a hook in StrictMode, which runs every effect twice. */
export function renderHook<T>(client: ApolloClient, hook: () => T): MountedHook<T> {
  const seen: T[] = [];
  const Component = (): null => {
    seen.push(hook());
    return null;
  };
  const root = createRoot(window.document.createElement('div') as never);
  roots.add(root);
  const rerender = (): void => {
    const children = createElement(Component);
    const page = createElement(ApolloProvider, { client, children });
    flushSync(() => root.render(createElement(StrictMode, null, page)));
  };
  rerender();
  return {
    get now() {
      return seen.at(-1)!;
    },
    seen,
    rerender,
    close: () => root.unmount(),
  };
}
