/** Returns false if the browser reports being offline. Always returns true outside browsers. */
export function hasNetwork(): boolean {
  return typeof navigator === 'undefined' || (navigator as Partial<Navigator>).onLine !== false;
}

/** Calls `listener` when the browser goes online or offline. Returns a function that unsubscribes. */
export function onNetworkChange(listener: () => void): () => void {
  // React Native has a `window` without events.
  if (typeof window === 'undefined' || !('addEventListener' in window)) return () => undefined;
  // A test environment can remove the global while a retry is waiting.
  const target = window;
  const events = ['online', 'offline'] as const;
  for (const event of events) target.addEventListener(event, listener);
  return () => {
    for (const event of events) target.removeEventListener(event, listener);
  };
}

/**
 * Calls `listener` after `delayMs`, or earlier if the browser comes back online. Returns a function that cancels the
 * call.
 */
export function scheduleRetry(delayMs: number, listener: () => void): () => void {
  const cancel = (): void => {
    clearTimeout(timer);
    unsubscribe();
  };
  const timer = setTimeout(() => {
    cancel();
    listener();
  }, delayMs);
  const unsubscribe = onNetworkChange(() => {
    if (!hasNetwork()) return;
    cancel();
    listener();
  });
  return cancel;
}
