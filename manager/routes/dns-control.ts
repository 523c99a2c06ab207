import type { RequestContext } from '../../common/ports/api-call.ts';
import { invalid, ShoalError } from '../../common/pure/errors.ts';
import { formatRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { newCertificateState, Table, type DnsProvider } from '../../proto/gen/objects.ts';
import { RouteTls } from '../../proto/gen/specs.ts';
import type { DnsProviderChange, StoredDnsProvider } from '../../proto/http/dns-providers.ts';
import type { DnsProviderApi } from '../../proto/ports/route-api.ts';
import { acmeSettingsOf, directoryOf, noDirectory } from '../https/acme-settings.ts';
import { canonicalProvider, canonicalZone } from '../https/dns-provider.ts';
import { dnsZones, zoneId, zoneOf } from '../https/dns-zones.ts';
import { rowRead, stateOp } from '../https/records.ts';
import type { RouteCertificates } from '../https/route-certificates.ts';
import { certificateSources } from '../https/sources.ts';
import { submitAnyway, submitChange } from '../proposer/submit.ts';
import { reasonWith } from '../reports/timeline/reasons.ts';
import { deleteOp } from '../store/ops.ts';
import type { StoreView } from '../store/view.ts';
import type { ControlParts } from '../controlapi/control-parts.ts';
import { freshView } from '../controlapi/fresh-view.ts';

const zonesMax = 100;

export interface DnsParts extends ControlParts {
  readonly certificates?: RouteCertificates | undefined;
}

/** The use cases of DNS providers on one manager. */
export class DnsControl implements DnsProviderApi {
  readonly #parts: DnsParts;

  constructor(parts: DnsParts) {
    this.#parts = parts;
  }

  async list({ signal }: RequestContext): Promise<readonly StoredDnsProvider[]> {
    return dnsZones(await freshView(this.#parts, { signal }))
      .toSorted((left, right) => (left.name < right.name ? -1 : 1))
      .map(({ name, provider, updatedAtMs }) => ({
        Zone: name,
        Provider: provider.name,
        VariableNames: [...provider.variables.keys()].toSorted(),
        Resolvers: provider.resolvers,
        WaitSeconds: provider.waitSeconds,
        UpdatedAt: formatRfc3339(updatedAtMs),
      }));
  }

  async put(context: RequestContext, zone: string, given: DnsProvider): Promise<DnsProviderChange> {
    const Zone = canonicalZone(zone);
    const dnsProvider = canonicalProvider(given);
    const problem = await this.#parts.certificates?.lego.problemWith(dnsProvider, context.signal);
    return await submitChange(this.#parts, context, (view) => {
      if (problem !== undefined) throw invalid(`this manager cannot use the provider: ${problem}`);
      if (dnsZones(view).filter(({ name }) => name !== Zone).length >= zonesMax) {
        const message = `${zonesMax} zones have a DNS provider, which is the limit: remove one first`;
        throw new ShoalError('limitExceeded', message);
      }
      return {
        reason: reasonWith('DNS provider set', Zone),
        reads: [rowRead(view, zoneId(Zone))],
        claims: [],
        ops: [stateOp(view, zoneId(Zone), newCertificateState({ dnsProvider }))],
        result: { Zone, Warnings: directoryOf(acmeSettingsOf(view)) === '' ? [noDirectory] : [] },
        needsFreshView: true,
      };
    });
  }

  async remove(context: RequestContext, zone: string): Promise<DnsProviderChange> {
    const Zone = canonicalZone(zone);
    return await submitAnyway(this.#parts, context, (view) => {
      if (zoneOf(view, Zone)?.name !== Zone)
        throw new ShoalError('notFound', `the cluster has no DNS provider for ${Zone}`);
      return {
        reason: reasonWith('DNS provider removed', Zone),
        reads: [rowRead(view, zoneId(Zone))],
        claims: [],
        ops: [deleteOp(Table.certificates, zoneId(Zone))],
        result: { Zone, Warnings: removalWarnings(view, Zone) },
        needsFreshView: true,
      };
    });
  }
}

function removalWarnings(view: StoreView, zone: string): string[] {
  if (zoneOf(view, zone.replace(/^[^.]+/, '*')) !== undefined) return [];
  return [...certificateSources(view)]
    .filter(([host, { tls }]) => tls === RouteTls.auto && zoneOf(view, host)?.name === zone)
    .map(([host]) =>
      host.startsWith('*')
        ? `the certificate for ${host} can no longer be renewed`
        : `the certificate for ${host} is now renewed only if the CA reaches that host on port 80`,
    );
}
