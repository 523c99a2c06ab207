import type { MetricSpec, Metrics } from '../../ports/metrics.ts';

const refusals: MetricSpec = {
  name: 'shoal_port_refusals_total',
  help: 'Connections to the cluster port that were refused or closed, by reason.',
  label: 'reason',
};

/**
 * Why the cluster port closed a connection.
 *
 * - `total`, `address`: too many unauthenticated connections, in total or from one address.
 * - `greeting`: no complete TLS ClientHello arrived within the time and size limits.
 * - `time`: a joining node took too long.
 */
export type PortRefusal = 'total' | 'address' | 'greeting' | 'time';

/** Counts connections that were refused. */
export function portMetrics(metrics: Metrics): Readonly<Record<PortRefusal, () => void>> {
  const counterOf = (reason: PortRefusal): (() => void) => {
    const count = metrics.counter(refusals, reason);
    return () => {
      count(1);
    };
  };
  return {
    total: counterOf('total'),
    address: counterOf('address'),
    greeting: counterOf('greeting'),
    time: counterOf('time'),
  };
}
