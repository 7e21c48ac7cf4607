import type { Model } from '../../models/model.ts';
import type { SystemRecords } from '../../metadata/system/system-records.ts';
import { bodyKey, unpackSchema, type SchemaBody } from './schema-records.ts';

/** A published version of a tenant's schema file. */
export interface SchemaVersion extends Pick<SchemaBody, 'version' | 'pushedAtMs' | 'author'> {
  readonly sdl: string;
  /** The keyspaces of its models. */
  readonly keyspaces: readonly string[];
  readonly models: readonly Model[];
}

const keptVersions = 20;

/**
 * The last 20 published versions of each tenant's schema. The newest two are the bodies that gateways load, and a push
 * copies them to a ring of keys before it overwrites one. Only published bodies are copied, so a push that is undone or
 * replaced leaves no trace, and the versions that older gateways publish are kept too.
 */
export class SchemaHistory {
  readonly #bodies: Pick<SystemRecords<SchemaBody>, 'change' | 'list' | 'reload'>;

  constructor(bodies: Pick<SystemRecords<SchemaBody>, 'change' | 'list' | 'reload'>) {
    this.#bodies = bodies;
  }

  /** Copies the newest bodies. `current` must be a published version. */
  async archive(tenant: string, current: number): Promise<void> {
    const copies = (await this.#readNewest(tenant, current)).map((body) =>
      this.#bodies.change(`${prefixOf(tenant)}${body.version % keptVersions}`, (before) =>
        // Fencing tokens grow with each push, so a frozen gateway cannot replace a later version.
        before && before.fence >= body.fence ? undefined : body,
      ),
    );
    await Promise.all(copies);
  }

  /** Returns the kept versions up to `current`, newest first. Older gateways leave gaps. */
  async list(tenant: string, current: number): Promise<readonly SchemaVersion[]> {
    // In this order, a concurrent push cannot move a body past both reads.
    const newest = await this.#readNewest(tenant, current);
    const archived = (await this.#bodies.list(prefixOf(tenant))).map(({ record }) => record);
    const bodies = new Map([...archived, ...newest].map((body) => [body.version, body]));
    return [...bodies.values()]
      .filter(({ version }) => version <= current && version > current - keptVersions)
      .sort((a, b) => b.version - a.version)
      .map(toVersion);
  }

  async remove(tenant: string): Promise<void> {
    for (const { key } of await this.#bodies.list(prefixOf(tenant)))
      await this.#bodies.change(key, (before) => before && 'REMOVED');
  }

  /** Skips a key that an unfinished push has already overwritten. */
  async #readNewest(tenant: string, current: number): Promise<readonly SchemaBody[]> {
    const versions = [current, current - 1].filter((version) => version > 0);
    const bodies = versions.map(async (version) => {
      const body = await this.#bodies.reload(bodyKey(tenant, version));
      return body?.version === version ? [body] : [];
    });
    return (await Promise.all(bodies)).flat();
  }
}

/** No tenant's name starts with "$" or contains "/". */
function prefixOf(tenant: string): string {
  return `$history/${tenant}/`;
}

function toVersion(body: SchemaBody): SchemaVersion {
  const { version, pushedAtMs, author } = body;
  const { sdl, compiled } = unpackSchema(body);
  const { models } = compiled;
  return { version, pushedAtMs, author, sdl, models, keyspaces: models.map(({ name }) => name) };
}
