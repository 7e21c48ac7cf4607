import type { Sibling } from '../../../replication/causality/cell.ts';
import type { Cascade } from '../../models/model.ts';
import { isMembers, memberOf } from '../../models/validation/misfit.ts';
import type { Keyspace, KeyspaceSettings } from './keyspace.ts';

/** A relation with `onDelete`, between the keyspaces that store its models. */
export interface Link extends Omit<Cascade, 'parent'> {
  /** Unique within the tenant. */
  readonly id: string;
  readonly tenant: string;
  readonly child: Keyspace;
  readonly parent: Keyspace;
  /** Deletions before this time, in Unix ms, are ignored. */
  readonly sinceMs: number;
}

/** Returns the links between these keyspaces of one tenant, including those that are being restored. */
export function linksOf(keyspaces: readonly Keyspace[]): readonly Link[] {
  return keyspaces.flatMap((child) =>
    (child.model?.cascades ?? []).flatMap((cascade) => {
      const parent = keyspaces.find(({ name, model }) => model && name === cascade.parent);
      const sinceMs = child.cascadesSinceMs?.[startKey(cascade)];
      if (!parent || sinceMs === undefined) return [];
      const id = `${child.name}/${cascade.field}/${parent.name}`;
      return { ...cascade, id, tenant: child.tenant, child, parent, sinceMs };
    }),
  );
}

export function parseLinkId(id: string): { child: string; field: string; parent: string } {
  const [child = '', field = '', parent = ''] = id.split('/');
  return { child, field, parent };
}

export function isOpen({ child, parent }: Link): boolean {
  return !child.isBeingRestored && !parent.isBeingRestored;
}

/**
 * Returns the settings with a start time for each of the model's cascades: that of `existing`, or else `nowMs`. Without
 * `nowMs`, or if its field is among `deferred`, a new cascade has none yet.
 */
export function withCascadeStarts(
  { cascadesSinceMs: _replaced, ...settings }: KeyspaceSettings,
  existing: Pick<KeyspaceSettings, 'cascadesSinceMs'> | undefined,
  nowMs?: number,
  deferred: readonly string[] = [],
): KeyspaceSettings {
  const starts = (settings.model?.cascades ?? []).flatMap((cascade) => {
    const startMs = deferred.includes(cascade.field) ? undefined : nowMs;
    const sinceMs = existing?.cascadesSinceMs?.[startKey(cascade)] ?? startMs;
    return sinceMs === undefined ? [] : [[startKey(cascade), sinceMs] as const];
  });
  return starts.length > 0
    ? { ...settings, cascadesSinceMs: Object.fromEntries(starts) }
    : settings;
}

export function hasUnstartedCascade({ model, cascadesSinceMs }: KeyspaceSettings): boolean {
  return (model?.cascades ?? []).some((one) => cascadesSinceMs?.[startKey(one)] === undefined);
}

/** Returns the model's references on which no cascade of `existing` has started. */
export function unlinkedReferences(
  { model }: KeyspaceSettings,
  existing: KeyspaceSettings | undefined,
): readonly string[] {
  const started = Object.keys(existing?.cascadesSinceMs ?? {});
  return (model?.cascades ?? []).flatMap(({ field }) =>
    started.some((key) => key.startsWith(`${field} `)) ? [] : field,
  );
}

/** A change from SET_NULL to CASCADE counts as a new cascade, so it does not apply to earlier deletions. */
function startKey({ field, parent, action }: Cascade): string {
  return `${field} ${action} ${parent}`;
}

/** Returns the ID that a version's reference holds, which may be the field's default. */
export function idIn(
  { model }: Keyspace,
  field: string,
  { value }: Pick<Sibling, 'value'>,
): string | undefined {
  const record: unknown = JSON.parse(value ?? 'null');
  const stored = isMembers(record) ? memberOf(record, field) : null;
  const defaultValue = model?.fields.find(({ name }) => name === field)?.defaultValue ?? 'null';
  const id: unknown = stored === undefined ? JSON.parse(defaultValue) : stored;
  return typeof id === 'string' ? id : undefined;
}
