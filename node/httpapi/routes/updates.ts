import type { ReleaseCaller } from '../../../proto/ports/stack-api.ts';
import { deadlines } from '../../deadlines.ts';
import type { Call, Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { readCheckpointMode, readReleaseOptions } from '../shapes/release-reader.ts';
import { shoalRoute } from '../shoal-route.ts';

const slow = { deadlineMs: deadlines.longRequestMs };

/** The routes of image updates. */
export function updateRoutes(
  { control }: ApiParts,
  callerOf: (call: Call) => ReleaseCaller,
): readonly Route[] {
  return [
    shoalRoute('GET /shoal/stacks/:name/outdated', ({ context, params }) =>
      control.cluster().updates.list(context, params.name),
    ),
    shoalRoute(
      'POST /shoal/stacks/:name/outdated',
      (call) => control.cluster().updates.check(callerOf(call), call.params.name),
      slow,
    ),
    shoalRoute(
      'POST /shoal/stacks/:name/update',
      async (call) => {
        const body = await call.body();
        return await control.cluster().updates.update(callerOf(call), call.params.name, {
          ...readReleaseOptions(body),
          Services: body.texts('Services'),
          Checkpoint: readCheckpointMode(body),
          Lookups: body.text('Lookups'),
          PlanOnly: body.flag('PlanOnly'),
        });
      },
      slow,
    ),
  ];
}
