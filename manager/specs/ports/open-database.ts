import { serverOfImage } from '../../../common/pure/volumes/databases.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { portText, unnamedOpenPorts } from './port-addresses.ts';

/** Describes a database that publishes ports without an address. `instance` changes with those ports. */
export function openDatabase(
  serviceId: string,
  spec: ServiceSpec,
): Record<'cause' | 'instance' | 'loopback', string> | undefined {
  const { image = '', command = [], args = [] } = spec.task?.container ?? {};
  const database = serverOfImage(image, [...command, ...args]);
  const open = unnamedOpenPorts(spec);
  if (database === undefined || open.length === 0) return undefined;
  const ports = open.map(portText);
  const numbers = open.map((one) => one.publishedPort || one.targetPort).join(', ');
  return {
    cause: `publishes port ${numbers} of ${database} on every address, which bypasses the host's firewall`,
    instance: [serviceId, ...ports].join(),
    loopback: ports.map((port) => `127.0.0.1:${port}`).join(),
  };
}
