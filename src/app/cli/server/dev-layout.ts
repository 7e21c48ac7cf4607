import { readClusterRecord } from '../../local-cluster/data-directory.ts';
import {
  maxLocalRegions,
  regionsOf,
  replicasPerRegion,
  selectRegionReplicas,
} from '../../local-cluster/regions.ts';
import {
  type ReplicaSelection,
  maxLocalReplicas,
  selectReplicas,
} from '../../local-cluster/replica-selection.ts';
import { type Flags, UsageError, integerFlag, stringFlag } from '../args.ts';

/** The replicas of `quorate dev`, and how far the gateway is from them. */
export interface DevLayout {
  readonly selection: ReplicaSelection;
  /** The gateway's region. Undefined if the cluster has no regions. */
  readonly region: string | undefined;
  /** The delay to other regions. 0 without regions. */
  readonly roundTripMs: number;
}

const defaultRoundTripMs = 80;
/** Opening a connection takes several round trips, which must fit in the default `timeouts.connectMs`. */
const maxRoundTripMs = 300;

/** Validates the layout options. Returns a function that applies them to a data directory. */
export function parseLayout(flags: Flags): (directory: string) => DevLayout {
  const count = integerFlag(flags, 'replicas', { min: 1, max: maxLocalReplicas });
  const roundTripMs = integerFlag(flags, 'round-trip-ms', { min: 0, max: maxRoundTripMs });
  const zones = namesFlag(flags, 'zones', 'a,b,c');
  const requested = parseRegions(flags);
  return (directory) => {
    const record = readClusterRecord(directory);
    const regions = requested ?? regionsOf(record?.replicas ?? []);
    const [region] = regions;
    if (region === undefined) {
      if (roundTripMs !== undefined)
        throw new UsageError('--round-trip-ms requires --regions, such as --regions eu,us.');
      return { selection: selectReplicas(record, count, zones), region, roundTripMs: 0 };
    }
    const conflicting = ['replicas', 'zones'].find((name) => flags[name] !== undefined);
    if (conflicting !== undefined) {
      const subject = requested ? '--regions' : `the cluster in ${directory}`;
      throw new UsageError(
        `--${conflicting} cannot be used with ${subject}: each of the regions ${regions.join()} has ${replicasPerRegion} replicas and no zones.`,
      );
    }
    const selection = selectRegionReplicas(regions, { record, directory });
    return { selection, region, roundTripMs: roundTripMs ?? defaultRoundTripMs };
  };
}

function parseRegions(flags: Flags): readonly string[] | undefined {
  const regions = namesFlag(flags, 'regions', 'eu,us');
  if (regions === undefined) return undefined;
  const { length } = regions;
  if (length >= 2 && length <= maxLocalRegions && new Set(regions).size === length) return regions;
  throw new UsageError(
    `--regions must list 2 to ${maxLocalRegions} different regions; got "${regions.join()}".`,
  );
}

function namesFlag(flags: Flags, flag: string, example: string): readonly string[] | undefined {
  const names = stringFlag(flags, flag)
    ?.split(',')
    .map((name) => name.trim());
  if (names?.some((name) => !/^[A-Za-z0-9][\w-]{0,62}$/.test(name))) {
    throw new UsageError(
      `--${flag} must be names separated by commas, such as ${example}; got "${names.join()}".`,
    );
  }
  return names;
}
