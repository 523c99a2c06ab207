import type { VNode } from 'preact';

import type { ServiceSummary } from '../../proto/http/cluster-summary.ts';
import { number } from '../model/format.ts';
import { hrefOf } from '../model/route.ts';
import { useSignal } from '@preact/signals';

const linksShown = 4;

/** Links to the services that use something. The rest of a long list follows on request. */
export function ServiceLinks({
  services,
}: {
  readonly services: readonly ServiceSummary[];
}): VNode {
  const showsAll = useSignal(false);
  const shown = showsAll.value ? services : services.slice(0, linksShown);
  if (services.length === 0) return <span class="muted">no service</span>;
  return (
    <span class="links">
      {shown.map(({ ID, Name }) => (
        <a key={ID} href={hrefOf('services', ID)}>
          {Name}
        </a>
      ))}
      {shown.length < services.length && (
        <button type="button" class="small" onClick={() => (showsAll.value = true)}>
          {number(services.length - shown.length)} more
        </button>
      )}
    </span>
  );
}
