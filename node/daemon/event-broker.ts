import { NodeClock } from '../../common/platform/clock.ts';
import type { EventBroker } from '../../manager/reports/events/port.ts';
import type { DaemonConfig } from './config.ts';

/**
 * Loads the NATS client if `--nats-url` is set. Loading takes about 75 ms, which other daemons save.
 * @throws ShoalError `invalidArgument` if a login or TLS file is unusable
 */
export async function loadEventBroker({ nats }: DaemonConfig): Promise<EventBroker | undefined> {
  if (nats === undefined) return undefined;
  const { NatsBroker } = await import('../../manager/reports/events/nats/broker.ts');
  const broker = new NatsBroker(nats, new NodeClock());
  await broker.checkFiles();
  return broker;
}
