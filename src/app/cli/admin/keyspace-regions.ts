import { regionsSchema } from '../../../base/config/regions.ts';
import { nameSchema } from '../../../base/config/auth.ts';
import type { RegionCopies } from '../../../replication/placement/regions.ts';
import { type Flags, UsageError, stringFlag } from '../args.ts';

interface RegionSettings {
  readonly regions?: readonly RegionCopies[];
  readonly leaderRegion?: string;
}

/** Parses the region options of `keyspace create` and `update` into fields of their inputs. */
export function parseRegionSettings(flags: Flags): RegionSettings {
  const regions = valueOrCleared(flags, 'regions');
  const leaderRegion = valueOrCleared(flags, 'leader-region');
  if (leaderRegion && !nameSchema.safeParse(leaderRegion).success)
    throw new UsageError(`--leader-region must be the name of a region; got "${leaderRegion}".`);
  return {
    ...(regions !== undefined && { regions: regions === '' ? [] : parseRegions(regions) }),
    ...(leaderRegion !== undefined && { leaderRegion }),
  };
}

/** Returns an empty string for `--no-NAME`. */
function valueOrCleared(flags: Flags, name: string): string | undefined {
  const value = stringFlag(flags, name);
  if (flags[`no-${name}`] !== true) return value;
  if (value !== undefined)
    throw new UsageError(`--${name} and --no-${name} cannot be used together.`);
  return '';
}

function parseRegions(text: string): readonly RegionCopies[] {
  const regions = text.split(',').map((item) => {
    const [, region = '', copies] = /^([^=]+)=(\d+)$/.exec(item.trim()) ?? [];
    return { region, copies: Number(copies) };
  });
  const isDistinct = new Set(regions.map(({ region }) => region)).size === regions.length;
  if (!isDistinct || !regionsSchema.safeParse(regions).success)
    throw new UsageError(
      `--regions must list each region once with 1 to 64 copies, such as eu=3,us=3; got "${text}".`,
    );
  return regions.toSorted((a, b) => (a.region < b.region ? -1 : 1));
}
