// The UDP probes of `shoal doctor`, and the nftables table that records them.
//
// The receiver needs no socket: its table notes each probe after the host's firewall and drops it. That works whether or not a VXLAN or
// WireGuard device owns the port. A probe starts with Shoal's VXLAN header, so rules for real traffic apply to it too.
import { newProbeArrival, type ProbeArrival } from '../../proto/gen/diagnosis.ts';
import { at, listAt, parseOutput, textAt } from '../../worker/dataplane/kernel/json-output.ts';
import { vni } from '../../worker/dataplane/kernel/nft-table.ts';
import { ladder, smallestBytes } from './judge/mtu-ladder.ts';

/** Every probe is sent this often, so that a lost packet is not taken for a closed path. */
export const rounds = 3;
export const roundGapMs = 100;

/** Size of the IPv4 and UDP headers. */
const headerBytes = 28;
/** The label of the probe that has the sender's full MTU. Every other probe is labelled with its size. */
const fullLabel = 0xffff;

/** Builds the UDP probe payloads for one target. Without `mtuBytes`, only the smallest. */
export function probePayloads(token: number, mtuBytes?: number): Uint8Array[] {
  if (mtuBytes === undefined) return [payload(token, smallestBytes, smallestBytes)];
  const smaller = ladder.filter((bytes) => bytes < mtuBytes);
  const full = payload(token, Math.max(mtuBytes, smallestBytes), fullLabel);
  return [...smaller.map((bytes) => payload(token, bytes, bytes)), full];
}

function payload(token: number, packetBytes: number, label: number): Uint8Array {
  const bytes = new Uint8Array(packetBytes - headerBytes);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, 0x08);
  view.setUint32(4, vni << 8);
  // The inner frame keeps a source address of zero, so a VXLAN device discards a probe that arrives after the recording.
  view.setUint32(8, token);
  view.setUint16(12, label);
  return bytes;
}

/**
 * The lines that create the table. The kernel reassembles fragments before the input hook, so an earlier chain notes the fragmented probes.
 * The label passes through the packet mark because nft before 1.0.3 cannot put raw payload into a concatenation.
 */
export function recordingLines(table: string, token: number): string[] {
  const isProbe = `meta l4proto udp @th,96,24 ${vni} @th,128,32 ${token}`;
  const key = '{ ip saddr . udp dport . meta mark }';
  const set = 'type ipv4_addr . inet_service . mark; flags dynamic; size 65535;';
  const labels = [...ladder, fullLabel].map((one) => `@th,160,16 ${one} meta mark set ${one}`);
  return [
    `table ip ${table} {`,
    `set arrived { ${set} }`,
    `set fragmented { ${set} }`,
    'set sources { type ipv4_addr; flags dynamic; size 65535; }',
    'chain label {',
    ...labels,
    '}',
    'chain note_fragment {',
    'jump label',
    `add @fragmented ${key}`,
    'meta mark set 0',
    '}',
    'chain note_arrival {',
    'jump label',
    `add @arrived ${key}`,
    'drop',
    '}',
    'chain before_reassembly {',
    'type filter hook prerouting priority -450;',
    `${isProbe} add @sources { ip saddr }`,
    `ip frag-off & 0x3fff == 0x2000 ${isProbe} jump note_fragment`,
    '}',
    'chain after_firewall {',
    'type filter hook input priority 10000;',
    `${isProbe} jump note_arrival`,
    '}',
    '}',
  ];
}

/** Reads the output of `nft -j list table`. @throws ShoalError when it is not JSON */
export function readArrivals(output: string): ProbeArrival[] {
  const elements = (name: string): { path: string; label: number }[] =>
    setElements(output, name).map((element) => {
      const [source, port, label] = listAt(element, 'concat').map((part) => textAt(part));
      return { path: `${source} ${port}`, label: Number(label) };
    });
  const fragmented = new Set(elements('fragmented').map(({ path, label }) => `${path} ${label}`));
  return [...Map.groupBy(elements('arrived'), ({ path }) => path)].map(([path, group]) => {
    const [source = '', port] = path.split(' ');
    const labels = group.map(({ label }) => label);
    const whole = labels.filter((label) => !fragmented.has(`${path} ${label}`));
    return newProbeArrival({
      source,
      port: Number(port),
      largestBytes: Math.max(...labels),
      largestUnfragmentedBytes: Math.max(0, ...whole),
    });
  });
}

export function readSources(output: string): string[] {
  return setElements(output, 'sources').map((element) => textAt(element));
}

/** The elements of one set in the output of `nft -j list table`. @throws ShoalError when it is not JSON */
export function setElements(output: string, name: string): unknown[] {
  return listAt(parseOutput(output), 'nftables')
    .filter((object) => at(object, 'set', 'name') === name)
    .flatMap((object) => listAt(object, 'set', 'elem'));
}
