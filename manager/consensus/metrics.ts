import type { Log } from '../../common/ports/log.ts';
import type { MetricSpec, Metrics } from '../../common/ports/metrics.ts';
import type { FromConsensus } from './port.ts';

const refusals: MetricSpec = {
  name: 'shoal_peer_refusals_total',
  help: 'Raft connections from other managers that were refused, by reason.',
  label: 'reason',
};

type Refused = Omit<Extract<FromConsensus, { kind: 'refused' }>, 'kind'>;

/** Counts refused peers, and logs a warning if a protocol version mismatch calls for an upgrade. */
export function noteRefusals(metrics: Metrics, log: Log): (refused: Refused) => void {
  return ({ by, reason, count }) => {
    if (by === 'self') metrics.counter(refusals, reason)(count);
    if (reason !== 'older' && reason !== 'newer') return;
    const isThisOld = (by === 'self') === (reason === 'newer');
    const which = isThisOld ? 'this node' : 'the other node';
    log.at('warn', `managers have no protocol version in common: upgrade ${which}`);
  };
}

/**
 * Logs why a snapshot could not be sent to another manager. Retries that fail for the same reason
 * are not logged.
 */
export function noteUnsent(log: Log): (unsent: Extract<FromConsensus, { kind: 'unsent' }>) => void {
  const told = new Map<number, string>();
  return ({ to, message }) => {
    if (told.get(to) === message) return;
    told.set(to, message);
    log.at('warn', 'cannot send a snapshot to another manager; retrying', {
      raftId: to,
      reason: message,
    });
  };
}
