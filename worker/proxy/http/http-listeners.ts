import { newBalancing } from '../../../proto/gen/dispatcher.ts';
import type { PortFailure } from '../../../proto/gen/node.ts';
import type { HttpListenPort } from '../../dataplane/http/listen-ports.ts';
import type { BoundSocket } from '../port-listener.ts';
import { PortTable, type PortTableParts } from '../port-table.ts';

const protocols = ['http', 'https'] as const;

export interface HttpListenersParts extends Pick<
  PortTableParts,
  'clock' | 'random' | 'log' | 'group' | 'addresses' | 'failuresChanged'
> {
  /** Binds a port on one address, or on all when `host` is empty. */
  readonly listen: (port: HttpListenPort, host: string) => Promise<BoundSocket>;
}

/** The HTTP and HTTPS ports. They are bound and retried like published ports. */
export class HttpListeners {
  readonly #tables: readonly { protocol: HttpListenPort['protocol']; table: PortTable }[];

  constructor(parts: HttpListenersParts) {
    this.#tables = protocols.map((protocol) => ({
      protocol,
      table: new PortTable({
        ...parts,
        filesMax: Infinity,
        listen: ({ port }, host) => parts.listen({ port, protocol }, host),
      }),
    }));
  }

  /** The ports that could not be bound. Their protocol is `http` or `https`, which tells them from published ports. */
  get failures(): PortFailure[] {
    return this.#tables.flatMap(({ protocol, table }) =>
      table.failures.map((failure) => ({ ...failure, protocol })),
    );
  }

  /** Listens on exactly these ports. */
  async replace(wanted: readonly HttpListenPort[]): Promise<void> {
    const unbalanced = {
      serviceId: '',
      serviceName: '',
      options: newBalancing(),
      addresses: [],
      targets: [],
    };
    const changes = this.#tables.map(({ protocol, table }) => {
      const ports = wanted
        .filter((one) => one.protocol === protocol)
        .map(({ port }) => ({ ...unbalanced, port, protocol: 'tcp' as const }));
      return table.follow({ ports, failures: [] });
    });
    await Promise.all(changes);
  }
}
