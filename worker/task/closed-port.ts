import type { Listener } from '../../common/pure/net/listeners.ts';

const portsNamed = 10;
const sshPort = 22;

/** Says where a task listens, whose `port` accepts no connection. */
export function closedPortText(port: number, listeners: readonly Listener[]): string {
  const own = listeners.filter((one) => one.port === port);
  if (own.length > 0) {
    const place = own.every(({ scope }) => scope === 'loopback')
      ? '127.0.0.1'
      : own.some(({ isIpv6 }) => isIpv6)
        ? 'IPv6'
        : 'another address';
    return `port ${port} listens only on ${place}; make the program listen on 0.0.0.0`;
  }
  return `port ${port} accepts no connections; the task listens on ${listenersText(listeners)}`;
}

export function listenersText(listeners: readonly Listener[]): string {
  const places = listeners
    .toSorted((left, right) => left.port - right.port)
    .map((one) => (one.scope === 'loopback' ? `127.0.0.1:${one.port}` : `port ${one.port}`));
  return [...new Set(places)].slice(0, portsNamed).join(', ') || 'no port';
}

/** True if the program seems to have opened its socket in the wrong place. */
export function listensElsewhere(port: number, listeners: readonly Listener[]): boolean {
  return listeners.some((one) => one.port === port || isServicePort(one));
}

/** Helpers often listen early on the loopback address, and so does an ssh server on its own port. */
export function isServicePort({ scope, port }: Listener): boolean {
  return scope !== 'loopback' && port !== sshPort;
}
