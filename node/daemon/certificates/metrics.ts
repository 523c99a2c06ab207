import type { Metrics, MetricSpec } from '../../../common/ports/metrics.ts';
import { certificateBackdateMs } from '../../../common/pure/cluster/certificate-policy.ts';
import { certificateFacts, issuingRoot } from '../../identity/certificate.ts';
import type { IdentityStore } from '../../roles/identity.ts';

const expiry: MetricSpec = {
  name: 'shoal_node_certificate_expiry_timestamp_seconds',
  help: 'When the certificate of this node expires, in seconds since 1970.',
};
const issued: MetricSpec = {
  name: 'shoal_node_certificate_issued_timestamp_seconds',
  help: 'When the certificate of this node was issued, in seconds since 1970.',
};
const rootExpiry: MetricSpec = {
  name: 'shoal_node_root_expiry_timestamp_seconds',
  help: 'When the root that signed the certificate of this node expires, in seconds since 1970.',
};
const renewals: MetricSpec = {
  name: 'shoal_node_certificate_renewals_total',
  help: 'Attempts to renew the certificate of this node, by outcome.',
  label: 'outcome',
};

export type RenewalCounters = Readonly<
  Record<'renewed' | 'reissued' | 'failed', (by: number) => void>
>;

export function renewalCounters(metrics: Metrics): RenewalCounters {
  return {
    renewed: metrics.counter(renewals, 'renewed'),
    reissued: metrics.counter(renewals, 'reissued'),
    failed: metrics.counter(renewals, 'failed'),
  };
}

/** Publishes the expiry times of the node's certificate and of its root CA, until disposed. */
export function expiryGauges(metrics: Metrics, identity: IdentityStore): Disposable {
  const ends = [
    metrics.gauge(
      expiry,
      () => certificateFacts(identity.current.certificatePem).notAfterMs / 1000,
    ),
    metrics.gauge(
      issued,
      () =>
        (certificateFacts(identity.current.certificatePem).notBeforeMs + certificateBackdateMs) /
        1000,
    ),
    metrics.gauge(
      rootExpiry,
      () => issuingRoot(identity.current.trustRootPem).validToDate.getTime() / 1000,
    ),
  ];
  return {
    [Symbol.dispose]: () => {
      for (const end of ends) end();
    },
  };
}
