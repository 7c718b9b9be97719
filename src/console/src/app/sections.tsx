// The sections of the console, in sidebar order. Their paths appear in links and must not change.
import { ArrowLeftRight, DatabaseBackup, Gauge, Layers, LayoutDashboard, Server, ShieldCheck, Users, type LucideIcon } from 'lucide-react'
import type { ReactNode } from 'react'

import { AccessPage } from '../access/AccessPage'
import { GroupPage } from '../groups/GroupPage'
import { GroupsPage } from '../groups/GroupsPage'
import { MirrorPage } from '../mirrors/MirrorPage'
import { MirrorsPage } from '../mirrors/MirrorsPage'
import { NodePage } from '../nodes/NodePage'
import { NodesPage } from '../nodes/NodesPage'
import { OverviewPage } from '../overview/OverviewPage'
import { QuotasPage } from '../quotas/QuotasPage'
import { TopicPage } from '../topics/TopicPage'
import { TopicsPage } from '../topics/TopicsPage'
import { TransactionsPage } from '../transactions/TransactionsPage'

export interface Section {
  path: string
  title: string
  icon: LucideIcon
  page: (name?: string, tab?: string) => ReactNode // receives the second and third segment of the route
}

export const OVERVIEW: Section = { path: '', title: 'Overview', icon: LayoutDashboard, page: () => <OverviewPage /> }

export const SECTIONS: Section[] = [
  OVERVIEW,
  { path: 'topics', title: 'Topics', icon: Layers, page: (name, tab = '') => (name ? <TopicPage name={name} tab={tab} /> : <TopicsPage />) },
  { path: 'groups', title: 'Consumer groups', icon: Users, page: (name) => (name ? <GroupPage name={name} /> : <GroupsPage />) },
  { path: 'transactions', title: 'Transactions', icon: ArrowLeftRight, page: () => <TransactionsPage /> },
  { path: 'mirrors', title: 'Mirrors', icon: DatabaseBackup, page: (name) => (name ? <MirrorPage name={name} /> : <MirrorsPage />) },
  { path: 'nodes', title: 'Nodes', icon: Server, page: (id, tab = '') => (id ? <NodePage id={id} tab={tab} /> : <NodesPage />) },
  { path: 'access', title: 'Access', icon: ShieldCheck, page: () => <AccessPage /> },
  { path: 'quotas', title: 'Quotas', icon: Gauge, page: () => <QuotasPage /> },
]
