/** A listening TCP socket. */
export interface Listener {
  readonly port: number;
  readonly scope: 'any' | 'loopback' | 'address';
  /** An IPv6 socket may or may not take IPv4 connections. */
  readonly isIpv6: boolean;
  /** Connections that the program has not accepted yet. */
  readonly queued: number;
}

/** 127.0.0.11, where the engine's resolver listens in every container. */
const resolverAddress = '0B00007F';

/** Parses the text of `/proc/PID/net/tcp` and `tcp6`, as a little-endian machine writes it. */
export function parseListeners(table: string): readonly Listener[] {
  return [...table.matchAll(/^ *\d+: (\w+):(\w+) \S+ 0A \w+:(\w+)/gm)]
    .filter(([, address]) => address !== resolverAddress)
    .map(([, address = '', port = '', queue = '']) => {
      const isLoopback = /^(?:(?:0{16}FFFF0000)?\w{6}7F|0{24}01000000)$/.test(address);
      const scope = /^0+$/.test(address) ? 'any' : isLoopback ? 'loopback' : 'address';
      const queued = Number.parseInt(queue, 16);
      return { port: Number.parseInt(port, 16), scope, isIpv6: address.length > 8, queued };
    });
}
