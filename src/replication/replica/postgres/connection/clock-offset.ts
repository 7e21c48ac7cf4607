/** A server's clock reading, with the gateway's times of the request and the response. */
export interface ClockReading {
  readonly sentMs: number;
  readonly receivedMs: number;
  readonly serverMs: number;
}

/**
 * Returns the estimate of the server's clock minus ours after one more reading.
 *
 * A reading only bounds the offset by its round trip. The previous estimate is kept unless the reading gives a higher
 * lower bound or shows that a clock was stepped.
 *
 * Apart from drift, the estimate never exceeds the true offset, so a deadline is never later on the server than on the
 * gateway.
 */
export function updateClockOffset(
  previous: number | undefined,
  { sentMs, receivedMs, serverMs }: ClockReading,
): number {
  const lowerBound = serverMs - receivedMs;
  const upperBound = serverMs - sentMs;
  return previous === undefined || previous > upperBound
    ? lowerBound
    : Math.max(previous, lowerBound);
}
