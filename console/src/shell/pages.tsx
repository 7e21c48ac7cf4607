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
export const groups = ['Browse', 'Schema', 'Operate', 'Access'] as const;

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

const browse = { group: 'Browse', allowsUsers: true, perKeyspace: true } as const;

/** All pages by route name, in menu order. */
const pages: Readonly<Record<string, Page>> = {
  data: { ...browse, title: 'Data', role: 'READER', View: DataPage },
  keys: { ...browse, title: 'Keys', role: 'READER', View: KeysPage },
  conflicts: { ...browse, title: 'Conflicts', role: 'READER', View: ConflictsPage },
  write: { ...browse, title: 'Write', role: 'WRITER', View: WritePage },

  keyspaces: { title: 'Keyspaces', group: 'Schema', role: 'READER', View: KeyspacesPage },
  models: { title: 'Models', group: 'Schema', role: 'READER', View: ModelsPage },
  indexes: {
    title: 'Indexes',
    group: 'Schema',
    role: 'READER',
    perKeyspace: true,
    View: IndexesPage,
  },
  rules: { title: 'Rules', group: 'Schema', role: 'ADMIN', perKeyspace: true, View: RulesPage },

  cluster: { title: 'Cluster', group: 'Operate', role: 'OPERATOR', View: ClusterPage },
  topology: { title: 'Topology', group: 'Operate', role: 'OPERATOR', View: TopologyPage },
  levels: {
    title: 'Levels',
    group: 'Operate',
    role: 'READER',
    perKeyspace: true,
    View: LevelsPage,
  },

  connect: {
    title: 'Connect',
    group: 'Access',
    role: 'READER',
    perKeyspace: true,
    View: ConnectPage,
  },
  tenants: { title: 'Tenants', group: 'Access', role: 'READER', View: TenantsPage },
  audit: { title: 'Audit', group: 'Access', role: 'ADMIN', View: AuditPage },
};

export function pagesFor(caller: Caller): readonly (readonly [name: string, page: Page])[] {
  return Object.entries(pages).filter(([, { role, allowsUsers }]) =>
    caller.role === 'USER' ? allowsUsers : hasRole(caller, role),
  );
}
