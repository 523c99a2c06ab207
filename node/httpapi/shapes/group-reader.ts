import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { ReleaseGroup } from '../../../proto/http/release-request.ts';

/** Characters of one service's links, which are stored in its spec. */
const linksLengthMax = 65_536;
const roles = { member: 'member', hub: 'hub', guest: 'guest', required: 'required' } as const;

/** @throws ShoalError `invalidArgument`, `limitExceeded` */
export function readGroup(fields: JsonFields | undefined): ReleaseGroup | undefined {
  if (fields === undefined) return undefined;
  const Links = fields.children('Links').map((link) => ({
    Key: link.text('Key'),
    Network: link.text('Network'),
    Role: link.choice('Role', 'role', roles, 'member'),
    Reason: link.text('Reason'),
  }));
  if (Links.some(({ Key }) => Key === '')) throw invalid('each of Group.Links needs a Key');
  if (JSON.stringify(Links).length > linksLengthMax)
    throw new ShoalError(
      'limitExceeded',
      `Group.Links may have at most ${linksLengthMax} characters`,
    );
  return { Links, Constraints: fields.texts('Constraints'), Volumes: fields.texts('Volumes') };
}
