import { isDeepStrictEqual } from 'node:util';
import type { CommandResult } from './deployment.ts';

// Each checker returns its violations, or an empty list.

/** Compares two snapshots, by key. An empty expectation is a violation, because it would prove nothing. */
export function checkSame(
  expected: Readonly<Record<string, unknown>>,
  actual: Readonly<Record<string, unknown>>,
): readonly string[] {
  if (Object.keys(expected).length === 0) return ['The snapshot is empty.'];
  return Object.keys({ ...expected, ...actual })
    .filter((key) => !isDeepStrictEqual(expected[key], actual[key]))
    .map(
      (key) =>
        `${key}: expected ${JSON.stringify(expected[key])}, got ${JSON.stringify(actual[key])}.`,
    );
}

export function checkNothingLost(
  acknowledged: readonly string[],
  stored: readonly string[],
): readonly string[] {
  if (acknowledged.length === 0) return ['No write was acknowledged.'];
  const found = new Set(stored);
  return acknowledged.filter((id) => !found.has(id)).map((id) => `Write ${id} is lost.`);
}

/** A counter must include every acknowledged increment once, and may include those with an unknown outcome. */
export function checkCounter(
  { acknowledged, unknown }: { readonly acknowledged: number; readonly unknown: number },
  value: number,
): readonly string[] {
  if (acknowledged === 0) return ['No increment was acknowledged.'];
  if (value >= acknowledged && value <= acknowledged + unknown) return [];
  return [
    `The counter is ${value} after ${acknowledged} acknowledged and ${unknown} uncertain increments.`,
  ];
}

/** `message` is the error of a request for a newer feature, or undefined if it succeeded. */
export function checkRefusal(message: string | undefined): readonly string[] {
  if (message === undefined) return ['It was accepted while an old gateway was running.'];
  const isClear = /Cannot .+ a gateway of an earlier version .+ stop all older gateways/;
  return isClear.test(message) ? [] : [`The error does not say to stop older gateways: ${message}`];
}

/** An old command must reject a newer backup because of its format, and not by accident. */
export function checkFormatRefused({ code, output }: CommandResult): readonly string[] {
  if (code === 0) return ['The old command restored it.'];
  return /(later|newer) version/.test(output) ? [] : [`It failed for another reason: ${output}`];
}

export function checkSucceeded({ code, output }: CommandResult): readonly string[] {
  return code === 0 ? [] : [`The command exited with ${code}: ${output}`];
}

/** For controls: another check must have returned a violation that starts with each of these texts. */
export function checkDetected(
  violations: readonly string[],
  expected: readonly string[],
): readonly string[] {
  return expected
    .filter((start) => !violations.some((violation) => violation.startsWith(start)))
    .map((start) => `The check missed "${start}". It found: ${violations.join(' ') || 'nothing'}`);
}
