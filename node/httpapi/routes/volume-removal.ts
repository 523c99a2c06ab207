import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { relayAnswer, type EngineCalls } from '../engine-calls.ts';
import type { ApiParts } from '../parts.ts';
import { checkComposeRemoval } from './compose-guard.ts';
import { type Route, untimedRoute } from '../call.ts';

/** `docker volume rm` names the volume, unlike a prune, so the managers take it as consent to an empty start. */
export function volumeRemovalRoute(parts: ApiParts, engine: EngineCalls): Route {
  const { worker, log } = parts;
  return untimedRoute('DELETE', '/volumes/:name', 'admin', async (call) => {
    const node = worker?.()?.volumes;
    const name = call.params['name'] ?? '';
    if (node === undefined || name.includes('/')) return undefined;
    await checkComposeRemoval(parts, engine, call);
    // Compose would hide the message of a 409, and exit with 0.
    if (await node.hasStandby(name, call.context.signal))
      throw new ShoalError(
        'permissionDenied',
        `the volume ${name} has a standby, so its data is on two nodes. To delete both copies, run "shoal volume rm ${shellQuote(name)}"`,
      );
    const answer = await engine.forward(call);
    try {
      if (answer.status === 204) await node.reportRemoval(name, call.context.signal);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      log.at('warn', 'cannot tell the managers that a user has removed a volume', {
        name,
        error,
      });
    }
    return relayAnswer(answer);
  });
}
