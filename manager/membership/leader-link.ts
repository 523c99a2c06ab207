import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { managersClient } from '../../proto/rpc/managers.ts';
import type { LeaderLink } from '../proposer/port.ts';
import type { ManagerLinks } from './manager-links.ts';
import { deadlines } from '../deadlines.ts';

/**
 * Creates the client that forwards change sets to the leader, over the channels to the other
 * managers.
 */
export function leaderLink(links: ManagerLinks): LeaderLink {
  return {
    submit: async (leader, request, signal) => {
      const link = links.byRaftId(leader);
      if (link === undefined)
        throw new ShoalError('unavailable', 'the address of the leader is unknown', {
          fields: { leader, unsent: true },
        });
      const options = { signal, deadlineMs: deadlines.forwardMs };
      try {
        return await managersClient(link.channel).submit(request, options);
      } catch (error) {
        if (!isShoalError(error) || error.fields['refused'] !== true) throw error;
        // The connection was refused, so the request was certainly not sent.
        const fields = { ...error.fields, leader, unsent: true };
        throw new ShoalError(error.code, error.message, { fields, cause: error });
      }
    },
  };
}
