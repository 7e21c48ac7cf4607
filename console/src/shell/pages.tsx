import type { ComponentType } from 'preact';
import type { Caller } from '../api/models.ts';
import type { Role } from '../api/operations.generated.ts';
import { AuditPage } from '../audit/audit-page.tsx';
import { ClusterPage } from '../cluster/cluster-page.tsx';
import { ConflictsPage } from '../conflicts/conflicts-page.tsx';
import { ConnectPage } from '../connect/connect-page.tsx';
import { IndexesPage } from '../indexes/indexes-page.tsx';
import { KeysPage } from '../keys/keys-page.tsx';
import { KeyspacesPage } from '../keyspaces/keyspaces-page.tsx';
import { LevelsPage } from '../levels/levels-page.tsx';
import { ModelsPage } from '../models/models-page.tsx';
import { RulesPage } from '../rules/rules-page.tsx';
import { TenantsPage } from '../tenants/tenants-page.tsx';
import { TopologyPage } from '../topology/topology-page.tsx';
import { WritePage } from '../write/write-page.tsx';
import { lazyPage } from './lazy-page.tsx';
import type { PageProps } from './page-props.ts';
import { hasRole } from './roles.ts';

/** The sections of the menu, in order. */
export const groups = ['Application', 'Key-value', 'Operate', 'Access'] as const;

interface Page {
  readonly title: string;
  readonly group: (typeof groups)[number];
  /** The minimum role needed to open the page. */
  readonly role: Exclude<Role, 'USER'>;
  /** Set if the page is available while viewing as a user. */
  readonly allowsUsers?: true;
  /** Set if the page's route starts with a keyspace. The menu then links to the chosen keyspace. */
  readonly perKeyspace?: true;
  readonly View: ComponentType<PageProps>;
}

const DataPage = lazyPage(async () => (await import('../grid/data-page.tsx')).DataPage);

const application = { group: 'Application', perKeyspace: true } as const;
const keyValue = { group: 'Key-value', allowsUsers: true, perKeyspace: true } as const;

/** All pages by route name, in menu order. The first is the home page. */
const pages: Readonly<Record<string, Page>> = {
  data: { ...application, title: 'Data', role: 'READER', allowsUsers: true, View: DataPage },
  models: { title: 'Models', group: 'Application', role: 'READER', View: ModelsPage },
  rules: { ...application, title: 'Rules', role: 'ADMIN', View: RulesPage },
  indexes: { ...application, title: 'Indexes', role: 'READER', View: IndexesPage },
  connect: { ...application, title: 'Connect', role: 'READER', View: ConnectPage },

  keyspaces: { title: 'Keyspaces', group: 'Key-value', role: 'READER', View: KeyspacesPage },
  keys: { ...keyValue, title: 'Keys', role: 'READER', View: KeysPage },
  conflicts: { ...keyValue, title: 'Conflicts', role: 'READER', View: ConflictsPage },
  write: { ...keyValue, title: 'Write', role: 'WRITER', View: WritePage },

  cluster: { title: 'Cluster', group: 'Operate', role: 'OPERATOR', View: ClusterPage },
  topology: { title: 'Topology', group: 'Operate', role: 'OPERATOR', View: TopologyPage },
  levels: {
    title: 'Levels',
    group: 'Operate',
    role: 'READER',
    perKeyspace: true,
    View: LevelsPage,
  },

  tenants: { title: 'Tenants', group: 'Access', role: 'READER', View: TenantsPage },
  audit: { title: 'Audit', group: 'Access', role: 'ADMIN', View: AuditPage },
};

export function pagesFor(caller: Caller): readonly (readonly [name: string, page: Page])[] {
  return Object.entries(pages).filter(([, { role, allowsUsers }]) =>
    caller.role === 'USER' ? allowsUsers : hasRole(caller, role),
  );
}
