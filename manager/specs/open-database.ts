import { serverOfImage } from '../../common/pure/databases.ts';
import { PortProtocol, type ServiceSpec } from '../../proto/gen/specs.ts';

/** Describes a database that publishes ports on every address. `instance` changes with those ports. */
export function openDatabase(
  serviceId: string,
  { task, endpoint }: ServiceSpec,
): Record<'cause' | 'instance' | 'loopback', string> | undefined {
  const { image = '', command = [], args = [] } = task?.container ?? {};
  const database = serverOfImage(image, [...command, ...args]);
  const open = endpoint?.ports.filter(({ addresses }) => addresses.length === 0) ?? [];
  if (database === undefined || open.length === 0) return undefined;
  const ports = open.map(
    (one) =>
      `${one.publishedPort || ''}:${one.targetPort}${one.protocol === PortProtocol.udp ? '/udp' : ''}`,
  );
  const numbers = open.map((one) => one.publishedPort || one.targetPort).join(', ');
  return {
    cause: `publishes port ${numbers} of ${database} on every address, which bypasses the host's firewall`,
    instance: [serviceId, ...ports].join(),
    loopback: ports.map((port) => `127.0.0.1:${port}`).join(),
  };
}
