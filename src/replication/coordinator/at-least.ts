/** Resolves to true as soon as `needed` promises have resolved to true, or to false once all have settled. */
export function atLeast(attempts: readonly Promise<boolean>[], needed: number): Promise<boolean> {
  return new Promise((resolve) => {
    let succeeded = 0;
    let remaining = attempts.length;
    const record = (hasSucceeded: boolean): void => {
      remaining -= 1;
      if (hasSucceeded) succeeded += 1;
      if (succeeded >= needed) resolve(true);
      else if (remaining === 0) resolve(false);
    };
    for (const attempt of attempts) attempt.then(record, () => record(false));
  });
}
