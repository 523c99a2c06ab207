import { addTo } from '../../common/pure/counts.ts';
import { PublishMode, type PortConfig, type PortProtocol } from '../../proto/gen/specs.ts';
import type { ServiceRow } from '../store/rows.ts';
import { portName } from './spaces.ts';

/**
 * Index of the host-mode published ports of all services. These ports have no claims, because
 * services may share one and conflict only on the same node.
 */
export class HostPorts {
  readonly #ofService = new Map<string, readonly string[]>();
  /** Number of uses of each port, keyed by `portName`. */
  readonly #counts = new Map<string, number>();

  /** True when the current spec of some service names the port. */
  has(protocol: PortProtocol, number: number): boolean {
    return this.#counts.has(portName(protocol, number));
  }

  clear(): void {
    this.#ofService.clear();
    this.#counts.clear();
  }

  /** Re-indexes a service; `service` is undefined if it was deleted. */
  update(id: string, service: ServiceRow | undefined): void {
    const names = service?.current.spec.endpoint?.ports.filter(isNamed).map(nameOf) ?? [];
    for (const name of this.#ofService.get(id) ?? []) addTo(this.#counts, name, -1);
    for (const name of names) addTo(this.#counts, name, 1);
    if (names.length === 0) this.#ofService.delete(id);
    else this.#ofService.set(id, names);
  }
}

function isNamed({ publishMode, publishedPort }: PortConfig): boolean {
  return publishMode === PublishMode.host && publishedPort > 0;
}

function nameOf({ protocol, publishedPort }: PortConfig): string {
  return portName(protocol, publishedPort);
}
