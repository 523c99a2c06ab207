import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import { capitalize } from '../../common/pure/text/phrases.ts';
import type { RouteCertificate, RouteSummary } from '../../proto/http/routes.ts';
import { useRoute } from '../api/use-live.ts';
import { Badge } from '../components/badge.tsx';
import { ListCard } from '../components/list-card.tsx';
import { Page } from '../components/page.tsx';
import { matches, SearchBox } from '../components/search-box.tsx';
import { TimeAgo, TimeUntil } from '../components/time-ago.tsx';
import { compareNames, count } from '../model/format.ts';
import { certificateHealth, guardText, isLinkable, issuerText } from '../model/http-routes.ts';
import { hrefOf } from '../model/route.ts';

/** Certificates are issued without an event. */
const pollMs = 10_000;

/** The HTTP routes with their certificates. @param filter the first text of the search box */
export function RoutesPage({ filter }: { readonly filter: string }): VNode {
  const search = useSignal(filter);
  const all = useRoute('GET /shoal/routes', {}, undefined, pollMs);
  const routes = all.data ?? [];
  const found = routes
    .filter(({ Service, Hosts, Path, Certificates }) =>
      matches(
        search.value,
        Service,
        ...Hosts.map((host) => host + Path),
        ...Certificates.map((each) => certificateHealth(each).label),
      ),
    )
    .sort((left, right) =>
      compareNames(`${left.Hosts[0]}${left.Path}`, `${right.Hosts[0]}${right.Path}`),
    );
  const withTls = routes.filter(({ TLS }) => TLS !== 'off').length;
  return (
    <Page
      title="Routes"
      subtitle={all.data && `${count(routes.length, 'HTTP route')} · ${withTls} with HTTPS`}
      actions={<SearchBox label="Filter routes" text={search} />}
    >
      <ListCard
        noun="routes"
        all={all}
        found={found}
        hint="Add x-shoal.route to a service in your Compose file."
        head={
          <>
            <th>Address</th>
            <th class="wide">Service</th>
            <th class="wide">Certificates</th>
          </>
        }
        row={(route) => <RouteRow key={`${route.ServiceID} ${route.Name}`} route={route} />}
      />
    </Page>
  );
}

function RouteRow({ route }: { readonly route: RouteSummary }): VNode {
  const { ServiceID, Service, URLs, Guards = [], Certificates, Problems } = route;
  return (
    <tr class="route">
      <td>
        {URLs.map((url) => (
          <div key={url}>
            {isLinkable(url) ? (
              <a href={url} target="_blank" rel="noreferrer">
                {url}
              </a>
            ) : (
              <strong>{url}</strong>
            )}
          </div>
        ))}
        {route.Hosts.length === 0 && <span class="muted">Only for forward auth</span>}
        {Guards.length > 0 && (
          <ul class="labels" aria-label="Guards">
            {Guards.map((guard) => (
              <li key={guard}>{guardText(guard)}</li>
            ))}
          </ul>
        )}
        {Problems.map((problem) => (
          <p key={problem} class="detail warn toned">
            {capitalize(problem)}
          </p>
        ))}
      </td>
      <td>
        <a href={hrefOf('services', ServiceID)}>{Service}</a>
        <div class="detail">
          port {route.Port} · {count(route.Tasks, 'healthy task')}
        </div>
      </td>
      <td>
        {Certificates.map((each) => (
          <Certificate key={each.Host} certificate={each} namesHost={route.Hosts.length > 1} />
        ))}
        {Certificates.length === 0 && (
          <span class="muted">
            {route.TLS === 'off' ? 'No certificate: plain HTTP' : 'No certificate yet'}
          </span>
        )}
      </td>
    </tr>
  );
}

/** The route's problems already have the error of a failed order. */
function Certificate({
  certificate,
  namesHost,
}: {
  readonly certificate: RouteCertificate;
  readonly namesHost: boolean;
}): VNode {
  const { Host, State, ExpiresAt, FailedAt, NextAttemptAt } = certificate;
  return (
    <div class="certificate">
      <Badge health={certificateHealth(certificate)} /> {namesHost && Host}
      <div class="detail">
        From {issuerText(certificate)}
        {ExpiresAt &&
          (State === 'expired' ? (
            <>
              {' '}
              · expired <TimeAgo time={ExpiresAt} />
            </>
          ) : (
            <>
              {' '}
              · expires <TimeUntil time={ExpiresAt} />
            </>
          ))}
        {FailedAt && NextAttemptAt && (
          <>
            {' '}
            · next attempt <TimeUntil time={NextAttemptAt} />
          </>
        )}
      </div>
    </div>
  );
}
