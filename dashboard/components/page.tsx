import type { ComponentChildren, VNode } from 'preact';
import { useContext, useEffect } from 'preact/hooks';

import type { Health } from '../model/health.ts';
import { Badge } from './badge.tsx';
import { ClusterNameContext } from '../api/cluster-name.ts';

interface PageProps {
  readonly title: string;
  readonly subtitle?: ComponentChildren;
  readonly health?: Health;
  readonly actions?: ComponentChildren;
  readonly children?: ComponentChildren;
}

export function Page({ title, subtitle, health, actions, children }: PageProps): VNode {
  const cluster = useContext(ClusterNameContext);
  useEffect(() => {
    document.title = [title, cluster, 'Shoal'].filter(Boolean).join(' · ');
  }, [title, cluster]);
  return (
    <>
      <div class="page-head">
        <div>
          <div class="page-title">
            <h1>{title}</h1>
            {health && <Badge health={health} />}
          </div>
          {subtitle !== undefined && <p class="muted">{subtitle}</p>}
        </div>
        <div class="actions">{actions}</div>
      </div>
      {children}
    </>
  );
}

export function NotFoundPage(): VNode {
  return (
    <Page title="Not found" subtitle="Nothing is at this address. It may have been removed." />
  );
}
