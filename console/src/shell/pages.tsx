import type { ComponentType } from 'preact';
import type { Caller } from '../api/models.ts';
import type { Role } from '../api/operations.generated.ts';
import { AuditPage } from '../audit/audit-page.tsx';
import { ClusterPage } from '../cluster/cluster-page.tsx';
import { ConflictsPage } from '../conflicts/conflicts-page.tsx';
import { IndexesPage } from '../indexes/indexes-page.tsx';
import { KeysPage } from '../keys/keys-page.tsx';
import { LevelsPage } from '../levels/levels-page.tsx';
import { RulesPage } from '../rules/rules-page.tsx';
import { TenantsPage } from '../tenants/tenants-page.tsx';
import { WritePage } from '../write/write-page.tsx';
import type { PageProps } from './page-props.ts';
import { hasRole } from './roles.ts';

interface Page {
  readonly title: string;
  /** The minimum role needed to open the page. */
  readonly role: Exclude<Role, 'USER'>;
  /** Set if the page is available while viewing as a user. */
  readonly allowsUsers?: true;
  readonly View: ComponentType<PageProps>;
}

/** All pages by route name, in menu order. */
const pages: Readonly<Record<string, Page>> = {
  cluster: { title: 'Cluster', role: 'OPERATOR', View: ClusterPage },
  keys: { title: 'Keys', role: 'READER', allowsUsers: true, View: KeysPage },
  conflicts: { title: 'Conflicts', role: 'READER', allowsUsers: true, View: ConflictsPage },
  write: { title: 'Write', role: 'WRITER', allowsUsers: true, View: WritePage },
  levels: { title: 'Levels', role: 'READER', View: LevelsPage },
  indexes: { title: 'Indexes', role: 'READER', View: IndexesPage },
  rules: { title: 'Rules', role: 'ADMIN', View: RulesPage },
  tenants: { title: 'Tenants', role: 'READER', View: TenantsPage },
  audit: { title: 'Audit', role: 'ADMIN', View: AuditPage },
};

export function pagesFor(caller: Caller): readonly (readonly [name: string, page: Page])[] {
  return Object.entries(pages).filter(([, { role, allowsUsers }]) =>
    caller.role === 'USER' ? allowsUsers : hasRole(caller, role),
  );
}
