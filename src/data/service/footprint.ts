import { StoreError } from '../../base/errors.ts';

/** The part of the gateway's byte budget that one GraphQL operation holds, across all its fields. */
export interface Footprint {
  bytes: number;
}

/** The parts of one operation exceed its share of the budget together. The error reveals nothing about the data. */
export class FootprintLimitError extends StoreError {}

/** Reports whether work that failed beside other work of its request could succeed alone. */
export function lacksRoom(error: unknown): boolean {
  return (
    error instanceof FootprintLimitError ||
    (error instanceof StoreError && error.code === 'OVERLOADED')
  );
}
