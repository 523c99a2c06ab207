import { namespaceRunner } from '../doctor/host/namespace-runner.ts';
import { createHash, X509Certificate } from 'node:crypto';

import { readDisk } from '../../common/platform/read-disk.ts';
import { KernelMemory } from '../../common/platform/host-memory.ts';
import type { RpcHandler } from '../../common/ports/rpc.ts';
import {
  newCertificateFacts,
  newProxyFacts,
  type CertificateFacts,
} from '../../proto/gen/diagnosis.ts';
import { diagnosisHandlers } from '../../proto/rpc/diagnosis.ts';
import type { PublishedPorts } from '../../worker/proxy/port.ts';
import { Doctor, type DoctorParts } from '../doctor/doctor.ts';
import { udpHost } from '../doctor/host/udp-host.ts';
import { Inspector, type InspectorParts } from '../doctor/inspector.ts';
import { localDiagnosis } from '../doctor/local-diagnosis.ts';
import { PathProber } from '../doctor/path-prober.ts';
import { Recordings, type RecordingsParts } from '../doctor/recordings.ts';
import { TrafficProber, type TrafficProberParts } from '../doctor/traffic-prober.ts';
import type { Node } from './node.ts';

export interface DoctorWiringParts
  extends
    Omit<InspectorParts, 'udp' | 'engine' | 'status' | 'auditDataPlane'>,
    Pick<RecordingsParts, 'log'>,
    Pick<DoctorParts, 'hostname' | 'random'> {
  /**
   * Returns the node. It is a getter because the node's constructor needs the doctor's RPC handlers
   * first.
   */
  readonly node: () => Node;
  readonly engine: InspectorParts['engine'] & TrafficProberParts['engine'];
  readonly publishedPorts: PublishedPorts;
}

/** The two sides of `shoal doctor` on a node: running a diagnosis, and responding to one. */
export interface DoctorWiring extends AsyncDisposable {
  readonly doctor: Doctor;
  /** The diagnosis RPCs that managers call on this node. */
  readonly handlers: readonly RpcHandler[];
  readonly recordings: Pick<Recordings, 'removeLeftovers'>;
}

export function wireDoctor(parts: DoctorWiringParts): DoctorWiring {
  const { node, publishedPorts } = parts;
  const owner = createHash('sha256').update(parts.dataRoot).digest('hex').slice(0, 8);
  const recordings = new Recordings({ ...parts, owner });
  const probing = { ...parts, udp: udpHost, recordings };
  const traffic = new TrafficProber({
    ...probing,
    runInNamespace: namespaceRunner(parts.commands),
    trial: () => node().agent?.trialNetwork,
  });
  const inspector = new Inspector({
    ...parts,
    readDisk,
    udp: udpHost,
    memory: new KernelMemory(),
    auditDataPlane: async (signal) => await node().agent?.auditDataPlane(signal),
    status: () => {
      const { agent, certificatePem } = node();
      const { error = '', running } = publishedPorts.status();
      const noSession = agent?.hasSession === false ? 'the node has no session with a manager' : '';
      const facts = node().facts();
      const peers = [...(agent?.peerStates ?? [])];
      return {
        roleError: facts.error || noSession,
        locked: facts.swarmState === 'locked',
        silentPeers: peers.filter(([, state]) => state === 'silent').map(([id]) => id),
        certificate: certificatePem === undefined ? undefined : validityOf(certificatePem),
        proxy: agent && newProxyFacts({ error: running ? '' : error, ports: agent.portFailures }),
      };
    },
  });
  const local = localDiagnosis(inspector, new PathProber(probing), traffic);
  const control = { facts: () => node().facts(), cluster: () => node().cluster() };
  return {
    doctor: new Doctor({ ...parts, control, local, random: parts.random.fork('doctor') }),
    handlers: diagnosisHandlers(local),
    recordings,
    async [Symbol.asyncDispose]() {
      await traffic[Symbol.asyncDispose]();
      await recordings[Symbol.asyncDispose]();
    },
  };
}

function validityOf(pem: string): CertificateFacts {
  const { validFromDate, validToDate } = new X509Certificate(pem);
  return newCertificateFacts({
    notBeforeMs: validFromDate.getTime(),
    notAfterMs: validToDate.getTime(),
  });
}
