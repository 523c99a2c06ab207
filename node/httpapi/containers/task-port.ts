// Where a node connects for `shoal port-forward`, and why a connection was refused.
import { ShoalError } from '../../../common/pure/errors.ts';
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import type { JsonObject } from '../../../common/pure/text/json.ts';
import { objectAt } from '../shapes/container-networks.ts';
import type { Listener } from '../../../common/pure/net/listeners.ts';

/** The name of the stream handler. See `PortRequest` in `proto/containers.proto`. */
export const portStreamName = 'task-port';

/** One run of a container. The engine gives its addresses to no other container before the run ends. */
export interface ContainerRun {
  readonly pid: number;
  readonly startedAt: unknown;
  readonly addresses: readonly string[];
}

/** Reads the engine's description of a container. @throws ShoalError `conflict` unless the container runs */
export function runOf(container: JsonObject): ContainerRun {
  const { Running, Pid, StartedAt } = objectAt(container, 'State');
  if (Running !== true) throw new ShoalError('conflict', 'the container has stopped');
  const networks = objectAt(objectAt(container, 'NetworkSettings'), 'Networks');
  const addresses = Object.keys(networks)
    .map((name) => (name === 'host' ? '127.0.0.1' : objectAt(networks, name)['IPAddress']))
    .filter((text): text is string => typeof text === 'string' && parseIpv4(text) !== undefined);
  return { pid: Number(Pid), startedAt: StartedAt, addresses };
}

/** Explains why no address of a container accepted a connection to `port`. @param cause such as `ECONNREFUSED` */
export function refusal(port: number, listeners: readonly Listener[], cause: string): ShoalError {
  const scopes = listeners.filter((one) => one.port === port).map(({ scope }) => scope);
  if (scopes.length > 0 && scopes.every((scope) => scope === 'loopback')) {
    const message = `port ${port} listens only on the container's own loopback address; make the program listen on 0.0.0.0`;
    return new ShoalError('conflict', message);
  }
  if (scopes.length > 0 || cause !== 'ECONNREFUSED')
    return new ShoalError('unavailable', `the node cannot connect to port ${port}: ${cause}`);
  const open = listeners.filter(({ scope }) => scope !== 'loopback').map((one) => one.port);
  const others = [...new Set(open)].toSorted((a, b) => a - b).slice(0, 10);
  const hint = others.length === 0 ? '' : `; the task listens on ${others.join(', ')}`;
  return new ShoalError('conflict', `nothing listens on port ${port}${hint}`);
}
