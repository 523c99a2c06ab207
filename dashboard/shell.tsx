import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';

import { useSession } from './api/session.ts';
import { useRoute } from './api/use-live.ts';
import { NotFoundPage, Page } from './components/page.tsx';
import { Sidebar } from './components/sidebar.tsx';
import { StackRunNotices } from './components/stack-run-notices.tsx';
import { type Cluster, indexCluster } from './model/cluster.ts';
import { isJob } from './model/health.ts';
import { nameOf, parseRoute, type Route } from './model/route.ts';
import { JobPage } from './pages/job/job.tsx';
import { JobsPage } from './pages/jobs.tsx';
import { MapPage } from './pages/map.tsx';
import { NodePage } from './pages/node.tsx';
import { NodesPage } from './pages/nodes.tsx';
import { OverviewPage } from './pages/overview.tsx';
import { RoutesPage } from './pages/routes.tsx';
import { SecretsPage } from './pages/secrets.tsx';
import { ServicePage } from './pages/service/service.tsx';
import { ServicesPage } from './pages/services.tsx';
import { StackPage } from './pages/stack/stack.tsx';
import { StacksPage } from './pages/stacks.tsx';
import { TimelinePage } from './pages/timeline.tsx';
import { VolumePage } from './pages/volume/volume.tsx';
import { VolumesPage } from './pages/volumes.tsx';
import { countCauses } from '../proto/http/problem-groups.ts';
import { ClusterNameContext, useClusterName } from './api/cluster-name.ts';

/** Some problems begin without an event, such as a certificate that is about to expire. */
const problemsPollMs = 30_000;

/** The frame around every page. It owns the event stream and the cluster's summary. */
export function Shell({ onLogOut }: { readonly onLogOut: () => void }): VNode {
  const { feed } = useSession();
  const { data, error } = useRoute('GET /shoal/summary', {});
  const { data: problems, error: problemsError } = useRoute(
    'GET /shoal/problems',
    {},
    undefined,
    problemsPollMs,
  );
  const cluster = useMemo(() => data && problems && indexCluster(data, problems), [data, problems]);
  const clusterName = useClusterName();
  const fragment = useSignal(location.hash);
  const main = useRef<HTMLElement>(null);
  useEffect(() => feed.start(), [feed]);
  useEffect(() => {
    const navigate = (): void => {
      fragment.value = location.hash;
      main.current?.focus({ preventScroll: true });
      scrollTo(0, 0);
    };
    addEventListener('hashchange', navigate);
    return () => removeEventListener('hashchange', navigate);
  }, [fragment]);
  const route = parseRoute(fragment.value);
  const connection = feed.connection.value;
  const trouble = connection.kind === 'lost' ? connection.reason : (error ?? problemsError);
  return (
    <ClusterNameContext.Provider value={clusterName}>
      <div class="shell">
        <Sidebar
          section={route.section}
          problems={countCauses(problems ?? [])}
          onSkip={() => main.current?.focus()}
          onLogOut={onLogOut}
        />
        <main ref={main} tabIndex={-1}>
          {trouble !== undefined && (
            <p class="notice warn" role="alert">
              This page may be out of date: {trouble}. Trying again…
            </p>
          )}
          <StackRunNotices />
          {cluster === undefined ? <Page title="Loading…" /> : pageOf(route, cluster)}
        </main>
      </div>
    </ClusterNameContext.Provider>
  );
}

function pageOf({ section, id }: Route, cluster: Cluster): VNode {
  const service = cluster.serviceById.get(id);
  const node = cluster.nodeById.get(id);
  if (section === 'overview') return <OverviewPage cluster={cluster} />;
  if (section === 'timeline') return <TimelinePage />;
  if (section === 'map') return <MapPage cluster={cluster} />;
  if (section === 'stacks' && id === '') return <StacksPage cluster={cluster} />;
  if (section === 'stacks') return <StackPage key={id} cluster={cluster} id={id} />;
  if (section === 'services' && id === '') return <ServicesPage cluster={cluster} />;
  if (section === 'services' && service)
    return <ServicePage key={id} cluster={cluster} service={service} />;
  if (section === 'nodes' && id === '') return <NodesPage cluster={cluster} />;
  if (section === 'nodes' && node) return <NodePage key={id} cluster={cluster} node={node} />;
  return resourcePageOf({ section, id }, cluster);
}

function resourcePageOf(route: Route, cluster: Cluster): VNode {
  const { section, id } = route;
  const name = nameOf(route);
  const service = cluster.serviceById.get(id);
  if (section === 'volumes' && id === '') return <VolumesPage cluster={cluster} />;
  if (section === 'volumes') return <VolumePage key={id} cluster={cluster} name={name} />;
  if (section === 'jobs' && id === '') return <JobsPage />;
  if (section === 'jobs' && service && isJob(service))
    return <JobPage key={id} cluster={cluster} service={service} />;
  if (section === 'routes') return <RoutesPage key={id} filter={name} />;
  if (section === 'secrets') return <SecretsPage key={id} cluster={cluster} filter={name} />;
  return <NotFoundPage />;
}
