import { newRecordProbesResponse, newSendProbesResponse } from '../../proto/gen/diagnosis.ts';
import type { DiagnosisClient } from '../../proto/rpc/diagnosis.ts';
import type { Inspector } from './inspector.ts';
import type { PathProber } from './path-prober.ts';
import type { TrafficProber } from './traffic-prober.ts';

/** The `Diagnosis` service of this node. It has the shape of a client, so that the doctor can call its own node without a session. */
export function localDiagnosis(
  inspector: Inspector,
  prober: PathProber,
  traffic: TrafficProber,
): DiagnosisClient {
  return {
    inspect: (request, { signal }) => inspector.inspect(request, signal),
    recordProbes: async ({ token }) => {
      await prober.record(token);
      return newRecordProbesResponse();
    },
    sendProbes: async (request, { signal }) =>
      newSendProbesResponse({ mtuBytes: await prober.send(request, signal) }),
    collectProbes: ({ token }, { signal }) => prober.collect(token, signal),
    traceTraffic: (request, { signal }) => traffic.trace(request, signal),
    sendTraffic: ({ token }, { signal }) => traffic.send(token, signal),
    collectTraffic: ({ token }, { signal }) => traffic.collect(token, signal),
  };
}
