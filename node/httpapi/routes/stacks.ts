import type { Project, ReleaseCaller, StackApi } from '../../../proto/ports/stack-api.ts';
import { invalid } from '../../../common/pure/errors.ts';
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { RollbackRequest, StackContents, StackRemoval } from '../../../proto/http/stacks.ts';
import { hideInSpec, seesValues } from '../access/hidden-values.ts';
import {
  authorizeRemoval,
  authorizeSpec,
} from '../../../manager/access/roles/operator-services.ts';
import { requireRole } from '../../../manager/access/roles/require-role.ts';
import type { Call, Route } from '../call.ts';
import { errorReply } from '../errors.ts';
import { filterParameters, searchLogs } from '../logs/log-search.ts';
import { logReply } from '../logs/log-stream.ts';
import type { ApiParts } from '../parts.ts';
import { booleanParameter, type Query } from '../query.ts';
import type { RegistryLookups } from '../registry-lookups.ts';
import { lookUpImage } from '../release-images.ts';
import { readProject, readReleaseOptions } from '../shapes/release-reader.ts';
import { specDifference } from '../shapes/spec-difference.ts';
import { rawShoalRoute, shoalRoute } from '../shoal-route.ts';
import { oneOffRoutes } from './one-offs.ts';
import { deadlines } from '../../deadlines.ts';
import { updateRoutes } from './updates.ts';
import { flagOf } from './volumes.ts';
import { logSubjects } from '../logs/log-subjects.ts';

/** A plan waits for registries, and a removal for tasks to stop. The CLI waits a little longer. */
const slow = { deadlineMs: deadlines.longRequestMs };

/** `/shoal/stacks`: plans, releases and their history. */
export function stackRoutes(parts: ApiParts, registries: RegistryLookups): readonly Route[] {
  const { control } = parts;
  const stacks = (): StackApi => control.cluster().stacks;
  const callerOf = (call: Call): ReleaseCaller => ({
    context: call.context,
    lookUpImage: (image, registryAuth, isPull) =>
      lookUpImage(registries, call, { image, registryAuth }, isPull),
    authorizeSpec: (spec) => authorizeSpec(control.cluster(), call, spec),
    authorizeRemoval: (id) => authorizeRemoval(control.cluster(), call, id),
  });
  const projectOf = (call: Call, body: JsonFields): Project => {
    const project = readProject(body, (error) =>
      errorReply(error, control.facts()).message.replace(/^rpc error: .*? desc = /, ''),
    );
    if (project.networks.some(({ spec }) => spec && (!isOverlay(spec) || spec.ingress)))
      requireRole(call.caller, 'admin', 'creating an ingress network, or one that is no overlay');
    if (project.oneOff !== undefined && call.caller.scope === undefined)
      requireRole(call.caller, 'admin', 'running a one-off');
    return project;
  };
  return [
    shoalRoute('GET /shoal/stacks', ({ context }) => stacks().list(context)),
    shoalRoute('GET /shoal/stacks/:name', ({ context, params }) =>
      stacks().get(context, params.name),
    ),
    logsRoute(parts, 'GET /shoal/stacks/:name/logs'),
    logsRoute(parts, 'GET /shoal/stacks/:name/releases/:number/logs'),
    searchRoute(parts),
    changesRoute(parts),
    shoalRoute('GET /shoal/stacks/:name/releases/:number', async ({ context, params, query }) => {
      const status = await stacks().status(context, params.name, releaseNumber(params.number));
      if (!flagOf(query, 'activities') || status.EndedAt) return status;
      return { ...status, Activities: await stacks().activities(context, params.name) };
    }),
    shoalRoute(
      'POST /shoal/stacks/:name/plan',
      async (call) => {
        const body = await call.body();
        // `compose pull` omits `KnowsConsent`, because it does not read the plan's questions.
        const project = { ...projectOf(call, body), isPull: !body.flag('KnowsConsent') };
        return await stacks().plan(callerOf(call), call.params.name, project);
      },
      slow,
    ),
    shoalRoute(
      'POST /shoal/stacks/:name/releases',
      async (call) => {
        const body = await call.body();
        return await stacks().deploy(
          callerOf(call),
          call.params.name,
          projectOf(call, body),
          readReleaseOptions(body),
        );
      },
      slow,
    ),
    rollbackRoute(stacks, callerOf),
    ...updateRoutes(parts, callerOf),
    ...removalRoutes(stacks, callerOf),
    ...oneOffRoutes(parts, callerOf, projectOf),
  ];
}

function rollbackRoute(stacks: () => StackApi, callerOf: (call: Call) => ReleaseCaller): Route {
  return shoalRoute(
    'POST /shoal/stacks/:name/rollback',
    async (call) => {
      const body = await call.body();
      const request = readRollback(call, body);
      return await stacks().rollBack(callerOf(call), call.params.name, request);
    },
    slow,
  );
}

function releaseNumber(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw invalid('a release is named by its number');
}

function readRollback({ caller }: Call, body: JsonFields): RollbackRequest {
  const To = body.count('To') || undefined;
  const Before = body.count('Before');
  const Data = body.flag('Data');
  const Undo = body.flag('Undo');
  if (Data) requireRole(caller, 'admin', "rolling back a stack's data");
  if ((Undo || Before) && !Data) throw invalid('--before and --undo need --data');
  if (Undo && (Before || To)) throw invalid('--undo takes no release');
  return { ...readReleaseOptions(body), To, Data, Before, Undo, PlanOnly: body.flag('PlanOnly') };
}

function removalRoutes(
  stacks: () => StackApi,
  callerOf: (call: Call) => ReleaseCaller,
): readonly Route[] {
  const remove = (
    call: Call & { readonly query: Query<'volumes' | 'keep'> },
    name: string,
    resumed?: StackContents,
  ): Promise<StackRemoval> => {
    const withVolumes = booleanParameter(call.query, 'volumes');
    if (withVolumes) requireRole(call.caller, 'admin', "removing a stack's volumes");
    const spared = call.query.get('keep')?.split(',') ?? [];
    return stacks().remove(callerOf(call), name, withVolumes, { resumed, spared });
  };
  return [
    shoalRoute('DELETE /shoal/stacks/:name/checkpoints/:number', ({ context, params }) =>
      stacks().removeCheckpoint(context, params.name, releaseNumber(params.number)),
    ),
    shoalRoute('POST /shoal/stacks/:name/keep', ({ context, params }) =>
      stacks().keep(context, params.name),
    ),
    shoalRoute('POST /shoal/stacks/:name/commands', async (call) => {
      const body = await call.body();
      const verbs = ['stop', 'start', 'restart', 'remove', 'down'] as const;
      const Verb = verbs.find((one) => one === body.text('Verb'));
      if (Verb === undefined) throw invalid(`Verb must be one of ${verbs.join(', ')}`);
      const StopSeconds = body.optionalCount('StopSeconds');
      const Volumes = body.flag('Volumes');
      if (Volumes) requireRole(call.caller, 'admin', "removing a stack's volumes");
      const request = { Verb, Waves: body.textLists('Waves'), StopSeconds, Volumes };
      return await stacks().command(callerOf(call), call.params.name, request);
    }),
    shoalRoute('DELETE /shoal/stacks/:name', (call) => remove(call, call.params.name), slow),
    shoalRoute(
      'POST /shoal/stacks/:name/resume-removal',
      async (call) => {
        const body = await call.body();
        return await remove(call, call.params.name, {
          Versions: body.texts('Versions'),
          StoredVolumes: body.texts('StoredVolumes'),
          VolumesWithHome: body.texts('VolumesWithHome'),
        });
      },
      slow,
    ),
  ];
}

function logsRoute(
  parts: ApiParts,
  key: `GET /shoal/stacks/:name${'' | '/releases/:number'}/logs`,
): Route {
  return rawShoalRoute(
    key,
    (call) =>
      logReply(
        parts,
        call,
        async (context, readsKept) => {
          const { services, later } = await logSubjects(
            parts.control.cluster(),
            { ...call, context },
            readsKept,
          );
          const refs = [...services.keys()];
          const release = 'number' in call.params ? Number(call.params.number) : undefined;
          return { selector: { kind: 'services', refs, later, release }, tty: false };
        },
        filterParameters(call.request.query),
      ),
    { deadlineMs: undefined },
  );
}

function searchRoute(parts: ApiParts): Route {
  return shoalRoute(
    'GET /shoal/stacks/:name/logs/search',
    async (call) => {
      const { services, later } = await logSubjects(parts.control.cluster(), call, true, true);
      return await searchLogs(parts, call, services, later);
    },
    slow,
  );
}

function changesRoute({ control }: ApiParts): Route {
  return shoalRoute('GET /shoal/services/:id/changes', async (call) => {
    const { context, params, query, caller } = call;
    const range = { from: query.get('from') || undefined, to: query.get('to') || undefined };
    const found = await control.cluster().stacks.compare(context, params.id, range);
    return {
      Versions: found.versions,
      From: found.from,
      To: found.to,
      Summary: found.summary,
      Fields: specDifference(
        found.before,
        found.after,
        seesValues(caller.role) ? undefined : hideInSpec,
      ),
    };
  });
}
