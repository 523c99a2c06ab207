import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { jsonReply } from '../reply.ts';
import { apiRequestMs } from '../limits.ts';

/** `/shoal/doctor`. The status is 200 whatever the report says. */
export function doctorRoutes({ doctor }: ApiParts): readonly Route[] {
  if (doctor === undefined) return [];
  const handle: Route['handle'] = async ({ context }) => jsonReply(200, await doctor.run(context));
  return [
    {
      method: 'GET',
      path: '/shoal/doctor',
      role: 'operator',
      handle,
      deadlineMs: apiRequestMs,
    },
  ];
}
