import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { vni } from './nft-table.ts';
import { tunnelMac } from './node-plan.ts';

const offsets = { ethernet: 8, ip: 22, udp: 42, payload: 50 };

/** Wraps a UDP datagram between two tunnel addresses as the VXLAN device would. `port` is its source and its destination port. */
export function vxlanDatagram(
  { from, to, port }: { readonly from: string; readonly to: string; readonly port: number },
  payload: Uint8Array,
): Uint8Array {
  const { ethernet, ip, udp } = offsets;
  const bytes = new Uint8Array(offsets.payload + payload.length);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, 0x08);
  view.setUint32(4, vni << 8);
  const macs = [to, from].flatMap((address) => tunnelMac(address).split(':'));
  bytes.set([...macs.map((byte) => Number.parseInt(byte, 16)), 0x08, 0x00], ethernet);
  view.setUint8(ip, 0x45);
  view.setUint16(ip + 2, bytes.length - ip);
  // The TTL and the protocol.
  bytes.set([64, 17], ip + 8);
  view.setUint32(ip + 12, parseIpv4(from) ?? 0);
  view.setUint32(ip + 16, parseIpv4(to) ?? 0);
  let sum = 0;
  for (let at = ip; at < udp; at += 2) sum += view.getUint16(at);
  view.setUint16(ip + 10, 0xffff - (sum % 0xffff));
  view.setUint16(udp, port);
  view.setUint16(udp + 2, port);
  view.setUint16(udp + 4, bytes.length - udp);
  bytes.set(payload, offsets.payload);
  return bytes;
}
