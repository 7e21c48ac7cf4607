import { formatDot, PI } from '../../../replication/causality/dot.ts';
import { visibleVersions, type Cell, type Sibling } from '../../../replication/causality/cell.ts';

export interface PastVersion {
  readonly version: Sibling;
  /** When the replacing version was written, in µs since 1970. Undefined if the version is still current. */
  readonly replacedAtUs: number | undefined;
  /** The replicas whose logs contain the version. */
  readonly replicas: readonly string[];
  /** The ID of the transaction that wrote the version. */
  readonly transaction?: string;
}

export interface KeyHistory {
  readonly versions: readonly PastVersion[];
  /** False if a log could not be read or its result was truncated. */
  readonly complete: boolean;
}

/** The states of a key in one replica's log, oldest first. */
export interface LoggedStates {
  readonly replica: string;
  readonly cells: readonly Cell[];
}

/**
 * Returns every version that appears in any log, newest first.
 *
 * A version that disappears between two states was replaced by the versions that are new in the second. If logs
 * disagree, the earliest time wins, because a replica that was unavailable may skip intermediate writes.
 */
export function collectPastVersions(logs: readonly LoggedStates[]): readonly PastVersion[] {
  const found = new Map<
    string,
    { version: Sibling; replacedAtUs: number; replicas: Set<string> }
  >();
  for (const { replica, cells } of logs) {
    let previous = new Map<string, Sibling>();
    for (const cell of cells) {
      const current = new Map(visibleVersions(cell).map((version) => [nameOf(version), version]));
      const isNew = ([name]: readonly [string, Sibling]): boolean => !previous.has(name);
      const latestUs = Math.max(
        ...[...current].filter(isNew).map(([, version]) => version.writtenAtUs),
      );
      for (const [name, version] of current) {
        const record = found.get(name) ?? { version, replacedAtUs: Infinity, replicas: new Set() };
        record.replicas.add(replica);
        found.set(name, record);
      }
      for (const name of previous.keys()) {
        const record = found.get(name);
        if (record && !current.has(name) && latestUs > 0)
          record.replacedAtUs = Math.min(record.replacedAtUs, latestUs);
      }
      previous = current;
    }
  }
  return [...found.values()]
    .map(({ version, replacedAtUs, replicas }) => ({
      version,
      replacedAtUs: Number.isFinite(replacedAtUs) ? replacedAtUs : undefined,
      replicas: [...replicas].toSorted(),
      ...(version.transaction === undefined ? {} : { transaction: version.transaction }),
    }))
    .toSorted((a, b) => b.version.writtenAtUs - a.version.writtenAtUs);
}

/** The dot of a consensus version changes with every re-tag and every lock, so its write identifies it instead. */
function nameOf({ dot, writeId, writtenAtUs }: Sibling): string {
  return dot.actor === PI ? `${writeId} ${writtenAtUs}` : formatDot(dot);
}
