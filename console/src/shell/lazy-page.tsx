import type { ComponentType } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { PageProps } from './page-props.ts';

/** Returns a page whose code is downloaded when it is first opened, which keeps the first view small. */
export function lazyPage(load: () => Promise<ComponentType<PageProps>>): ComponentType<PageProps> {
  let View: ComponentType<PageProps> | undefined;
  return function LazyPage(props) {
    const [status, setStatus] = useState<'loading' | 'loaded' | 'failed'>('loading');
    useEffect(() => {
      load().then(
        (loaded) => {
          View = loaded;
          setStatus('loaded');
        },
        () => setStatus('failed'),
      );
    }, []);
    if (View) return <View {...props} />;
    if (status !== 'failed') return <div aria-busy="true" />;
    return (
      <div class="empty" role="alert">
        <h1>This page could not be loaded</h1>
        <p>The gateway may be unreachable, or may have been upgraded.</p>
        <button type="button" onClick={() => location.reload()}>
          Reload
        </button>
      </div>
    );
  };
}
