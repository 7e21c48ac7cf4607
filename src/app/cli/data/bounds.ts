import { UsageError, stringFlag, type Flags } from '../args.ts';

export interface Bounds {
  readonly prefix?: string | undefined;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
}

export function parseBounds(flags: Flags): Bounds {
  const bounds = {
    prefix: stringFlag(flags, 'prefix'),
    from: stringFlag(flags, 'from'),
    to: stringFlag(flags, 'to'),
  };
  if (bounds.prefix !== undefined && (bounds.from ?? bounds.to) !== undefined)
    throw new UsageError('--prefix cannot be used with --from or --to.');
  return bounds;
}
