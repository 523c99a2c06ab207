// The probes that take the path of containers' packets, and the nftables table that traces them.
//
// The table notes a probe at each stage of the host's packet path, so the last stage names what dropped it. It discards the probe after the
// last firewall chain, so no container and no DNS server receives one.
import { dnsPort, routedBridgePrefix, tunnelDevice } from '../../common/pure/net/data-plane.ts';
import { TraceStage, type ProbeTrace } from '../../proto/gen/diagnosis.ts';
import { listAt, textAt } from '../../worker/dataplane/kernel/json-output.ts';
import { setElements } from './probe-format.ts';

/** "shdr" in ASCII. */
const magic = 0x73686472;

const stages = [
  TraceStage.traceEntered,
  TraceStage.tracePastRaw,
  TraceStage.traceRouted,
  TraceStage.traceDelivered,
  TraceStage.traceTunnelled,
];

export function tracePayload(token: number): Uint8Array {
  const view = new DataView(new ArrayBuffer(8));
  view.setUint32(0, magic);
  view.setUint32(4, token);
  return new Uint8Array(view.buffer);
}

/** The lines that create the table. */
export function traceLines(table: string, token: number): string[] {
  const isProbe = `meta l4proto udp @th,64,32 ${magic} @th,96,32 ${token}`;
  const note = (stage: TraceStage, destination = 'ip daddr'): string =>
    `add @stage${stage} { ip saddr . ${destination} }`;
  // A DNS query has been translated from the gateway's address.
  const noteQuery = (stage: TraceStage): string =>
    `udp dport ${dnsPort} ${note(stage, 'ct original ip daddr')}`;
  const chains = [
    ['prerouting priority -450', note(TraceStage.traceEntered)],
    ['prerouting priority -250', note(TraceStage.tracePastRaw)],
    ['forward priority -450', note(TraceStage.traceRouted)],
    ['input priority -450', noteQuery(TraceStage.traceRouted)],
    ['input priority 10000', `${noteQuery(TraceStage.traceDelivered)} drop`],
    [
      'postrouting priority -450',
      `oifname "${routedBridgePrefix}*" ${note(TraceStage.traceDelivered)} drop`,
    ],
    ['postrouting priority -450', `oifname "${tunnelDevice}*" ${note(TraceStage.traceTunnelled)}`],
  ];
  return [
    `table ip ${table} {`,
    ...stages.map(
      (stage) => `set stage${stage} { type ipv4_addr . ipv4_addr; flags dynamic; size 65535; }`,
    ),
    ...chains.flatMap(([hook, rule], index) => [
      `chain trace${index} {`,
      `type filter hook ${hook};`,
      `${isProbe} ${rule}`,
      '}',
    ]),
    '}',
  ];
}

/** Reads the last stage of each probe from the output of `nft -j list table`. @throws ShoalError when it is not JSON */
export function readTraces(output: string): ProbeTrace[] {
  const traces = new Map<string, ProbeTrace>();
  for (const stage of stages) {
    for (const element of setElements(output, `stage${stage}`)) {
      const [source = '', destination = ''] = listAt(element, 'concat').map((part) => textAt(part));
      traces.set(`${source} ${destination}`, { source, destination, stage });
    }
  }
  return [...traces.values()];
}
