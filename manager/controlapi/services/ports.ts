import { ShoalError } from '../../../common/pure/errors.ts';
import { asId, type ServiceId } from '../../../common/pure/ids.ts';
import type { Claim } from '../../../proto/gen/changeset.ts';
import { portProtocolName, PublishMode } from '../../../proto/gen/specs.ts';
import type { PortConfig, ServiceSpec } from '../../../proto/gen/specs.ts';
import { giveBack, take } from '../../store/ops.ts';
import type { StoreView } from '../../store/view.ts';
import { portSpace } from '../../allocator/spaces.ts';

/**
 * Returns the ports with an explicit published port number. The allocator claims dynamically
 * assigned ones.
 */
function namedPorts(spec: ServiceSpec, mode: PublishMode): readonly PortConfig[] {
  const ports = spec.endpoint?.ports ?? [];
  return ports.filter((port) => port.publishMode === mode && port.publishedPort > 0);
}

/**
 * True when the spec has an explicit published port. Validating it needs an up-to-date view of the
 * other services, because host-mode ports have no claims.
 */
export function publishesPorts(spec: ServiceSpec): boolean {
  return (spec.endpoint?.ports ?? []).some(({ publishedPort }) => publishedPort > 0);
}

/** A service's spec before and after a change. */
export interface SpecChange {
  readonly id: ServiceId;
  readonly before: ServiceSpec | undefined;
  readonly after: ServiceSpec;
}

/**
 * Returns the claims that take the new spec's explicit ingress ports and release those it no longer
 * uses.
 */
export function portClaims(view: StoreView, { id, before, after }: SpecChange): readonly Claim[] {
  const wanted = namedPorts(after, PublishMode.ingress);
  const dropped = before === undefined ? [] : namedPorts(before, PublishMode.ingress);
  return [
    ...wanted.map((port) => take(portSpace(port.protocol), portKey(port), id)),
    ...dropped
      .filter((port) => !wanted.some((other) => isSamePort(port, other)))
      .filter((port) => view.claimOwner(portSpace(port.protocol), portKey(port)) === id)
      .map((port) => giveBack(portSpace(port.protocol), portKey(port), id)),
  ];
}

/**
 * Checks that the published ports of service `id` do not conflict with other services.
 *
 * A port is either one service's ingress port, or used only in host mode. Services may share a
 * host-mode port, because the scheduler puts them on different nodes.
 *
 * @throws ShoalError `portConflict`
 */
export function checkPortsFree(view: StoreView, spec: ServiceSpec, id: ServiceId): void {
  for (const port of spec.endpoint?.ports ?? []) {
    if (port.publishedPort === 0) continue;
    const owner = view.claimOwner(portSpace(port.protocol), portKey(port));
    if (owner === undefined || owner === id) continue;
    throw portConflict(view, port, { id: asId<'service'>(owner), mode: 'ingress' });
  }
  for (const port of namedPorts(spec, PublishMode.ingress)) {
    const other = view
      .servicesWithPorts()
      .find(
        (row) =>
          row.id !== id &&
          namedPorts(row.current.spec, PublishMode.host).some((taken) => isSamePort(port, taken)),
      );
    if (other !== undefined) throw portConflict(view, port, { id: other.id, mode: 'host' });
  }
}

function portConflict(
  view: StoreView,
  port: PortConfig,
  { id, mode }: { readonly id: ServiceId; readonly mode: 'ingress' | 'host' },
): ShoalError {
  return new ShoalError('portConflict', 'published port is taken', {
    fields: {
      port: port.publishedPort,
      protocol: portProtocolName(port.protocol),
      service: view.service(id)?.current.spec.name ?? id,
      id,
      mode,
    },
  });
}

export function isSamePort(left: PortConfig, right: PortConfig): boolean {
  return left.publishedPort === right.publishedPort && left.protocol === right.protocol;
}

function portKey(port: PortConfig): string {
  return String(port.publishedPort);
}
