import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { newProbeRouteRequest } from '../../../proto/gen/routes.ts';
import { routeProbesClient } from '../../../proto/rpc/routes.ts';
import type { ProbeCall, StartProbe } from '../../traffic/route-probes.ts';

/** The time for the way to the node and back. */
const transitMs = 5000;

/** Runs the deciders' calls in the background. */
export function probeCalls(
  channelTo: (nodeId: NodeId) => RpcChannel,
  spawn: (name: string, job: (signal: AbortSignal) => Promise<void>) => void,
): StartProbe {
  return ({ id }, request) => {
    const call: { outcome: ProbeCall['outcome'] } = { outcome: 'pending' };
    spawn('route probe', async (signal) => {
      const options = { signal, deadlineMs: (request.probe?.timeoutMs ?? 0) + transitMs };
      try {
        const client = routeProbesClient(channelTo(id));
        call.outcome = (await client.probeRoute(newProbeRouteRequest(request), options)).status;
      } catch (error) {
        if (!signal.aborted && !isShoalError(error)) throw error;
        call.outcome = 'unreachable';
      }
    });
    return call;
  };
}
