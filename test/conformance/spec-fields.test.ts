/**
 * Shows that every service, node and cluster field in Docker's API definition is either stored and
 * echoed or refused by name, and that container fields reach the engine.
 */
import { describe, expect, test } from 'vitest';

import { newAssignment } from '../../proto/gen/dispatcher.ts';
import type { JsonObject, JsonValue } from '../../common/pure/text/json.ts';
import { JsonFields } from '../../common/pure/text/json-fields.ts';
import { readServiceSpec } from '../../node/httpapi/shapes/service-spec-reader.ts';
import { containerBody } from '../../worker/executor/docker/container-body.ts';
import { ApiDefinitions } from '../lib/api/definitions.ts';
import { ApiRig } from '../lib/api/api-rig.ts';
import {
  clusterSamples,
  nodeSamples,
  type Sample,
  type Samples,
  serviceSamples,
  valueAt,
  withValue,
} from '../lib/api/spec-samples.ts';
import { fileKinds } from '../../common/pure/docker/file-references.ts';
import { newestLevel } from '../../manager/store/levels.ts';
import { createOp } from '../../manager/store/ops.ts';
import { newCluster, newClusterLifecycle, newNetwork, newSecret } from '../../proto/gen/objects.ts';
import { newNetworkSpec, newSecretSpec } from '../../proto/gen/specs.ts';

const definitions = ApiDefinitions.load();

const minimal: JsonObject = {
  Name: 'web',
  TaskTemplate: { ContainerSpec: { Image: 'nginx:1' } },
};

/** Builds a minimal valid spec with `value` at the field `path`. */
function specWith(path: string, value: JsonValue): JsonValue {
  return withValue(basisOf(path), stepsOf(path), value);
}

function stepsOf(path: string): readonly string[] {
  return path.split('.');
}

/** Returns the other spec fields that must be set for the field at `path` to be valid. */
function basisOf(path: string): JsonValue {
  if (path.includes('.Mounts.')) {
    const kind = /\.(Volume|Tmpfs|Bind)Options\./.exec(path)?.[1]?.toLowerCase();
    const Type = path.endsWith('.Source') ? 'bind' : (kind ?? 'volume');
    const Source = Type === 'bind' ? '/s' : kind === 'volume' ? 'data' : '';
    const mount = { Type, Source, Target: '/t' };
    return withValue(minimal, stepsOf('TaskTemplate.ContainerSpec.Mounts'), [mount]);
  }
  if (path.includes('.Ulimits.')) {
    const ulimit = { Name: 'core', Hard: 2048 };
    return withValue(minimal, stepsOf('TaskTemplate.ContainerSpec.Ulimits'), [ulimit]);
  }
  const noun = /\.(Secret|Config)s\./.exec(path)?.[1];
  if (noun !== undefined) {
    const reference = { File: { Name: 't' }, [`${noun}ID`]: 'id', [`${noun}Name`]: 'name' };
    return withValue(minimal, stepsOf(`TaskTemplate.ContainerSpec.${noun}s`), [reference]);
  }
  if (path.startsWith('TaskTemplate.Networks.'))
    return withValue(minimal, stepsOf('TaskTemplate.Networks'), [{ Target: 'net1' }]);
  if (path.endsWith('.SwapBytes'))
    return withValue(minimal, stepsOf('TaskTemplate.Resources.Limits.MemoryBytes'), 2 ** 26);
  if (path.endsWith('.Seccomp.Profile'))
    return withValue(minimal, stepsOf(path).slice(0, -1), { Mode: 'custom', Profile: btoa('{ }') });
  if (path.includes('ResourceSpec.'))
    return withValue(minimal, stepsOf(path.replace(/\.\w+$/, '')), {
      Kind: 'k',
      Value: path.includes('Named') ? 'a' : 1,
    });
  if (path.includes('.Ports.')) {
    return withValue(minimal, stepsOf('EndpointSpec.Ports'), [{ TargetPort: 1 }]);
  }
  return minimal;
}

/** Creates a cluster with the objects to which the sample field values refer. */
function furnishedRig(): ApiRig {
  const rig = new ApiRig();
  const value = newSecret({ id: 'id', spec: newSecretSpec({ name: 'name' }) });
  const networks = ['ingress', 'net1', 'net2'].map((id) => {
    const spec = newNetworkSpec({ name: id, ingress: id === 'ingress' });
    return createOp({ kind: 'network', value: newNetwork({ id, spec }) });
  });
  rig.store.change({ ops: [...fileKinds.map((kind) => createOp({ kind, value })), ...networks] });
  return rig;
}

async function expectService(path: string, sample: Sample): Promise<void> {
  const rig = furnishedRig();
  const lifecycle = newClusterLifecycle({ level: newestLevel });
  rig.store.change({
    ops: [createOp({ kind: 'cluster', value: newCluster({ id: 'c1', lifecycle }) })],
  });
  const answer = await rig.post('/services/create', specWith(path, valueOf(sample)));
  if ('refused' in sample) {
    const message = `${sample.as} is not supported yet`;
    expect(answer).toMatchObject({ status: 501, json: { message } });
    return;
  }
  if ('invalid' in sample) {
    expect(answer).toMatchObject({ status: 400 });
    return;
  }
  expect(answer).toMatchObject({ status: 201 });
  const shown = (await rig.get('/services/s1')).json as JsonObject;
  const expected = 'kept' in sample ? sample.kept : undefined;
  expect(valueAt(shown['Spec'], shownPath(path))).toEqual(expected);
}

function valueOf(sample: Sample): JsonValue {
  if ('kept' in sample) return sample.kept;
  if ('invalid' in sample) return sample.invalid;
  if ('rotates' in sample) return sample.rotates;
  return 'refused' in sample ? sample.refused : sample.unread;
}

/** The API definition spells this field differently from all clients. */
function shownPath(path: string): readonly string[] {
  return stepsOf(path.replace('.HealthCheck.', '.Healthcheck.'));
}

const services = Object.entries(serviceSamples);

describe('a field of a service', () => {
  test.each(services)('%s is kept or refused by name', async (path, sample) => {
    await expectService(path, sample);
  });
});

/**
 * Task template fields that never reach the container's create call. The manager uses them, or the
 * agent writes files from them.
 */
const notForTheContainer =
  /^TaskTemplate\.(?:Placement|RestartPolicy|ForceUpdate|Runtime|Networks|Resources\.Reservations)\b|Isolation|\.(?:Secrets|Configs)\./;

/** Returns the container configuration that the engine receives for a service spec. */
function containerOf(spec: JsonValue): JsonValue {
  const { task } = readServiceSpec(new JsonFields(spec));
  const assignment = newAssignment({
    taskId: 't',
    serviceId: 's',
    slot: 1,
    ...(task && { spec: task }),
  });
  const body = containerBody(assignment, { nodeId: 'n', hostname: 'h', platform: undefined }, []);
  return JSON.parse(JSON.stringify(body)) as JsonValue;
}

const containerFields = services.flatMap(([path, sample]) =>
  path.startsWith('TaskTemplate.') && 'kept' in sample && !notForTheContainer.test(path)
    ? [[path, sample.kept] as const]
    : [],
);

test.each(containerFields)('%s reaches the container', (path, value) => {
  const changed = containerOf(specWith(path, value));
  expect(changed).not.toEqual(containerOf(basisOf(path)));
});

function versionOf(shown: JsonObject): number {
  return Number(valueAt(shown, ['Version', 'Index']));
}

describe('a field of a node', () => {
  test.each(Object.entries(nodeSamples))('%s is kept', async (path, sample) => {
    const rig = new ApiRig();
    await rig.cluster.populate();
    const node = (await rig.get('/nodes/n1')).json as JsonObject;
    const value = valueOf(sample);
    const spec = withValue(node['Spec'] ?? {}, stepsOf(path), value);
    expect((await rig.post(`/nodes/n1/update?version=${versionOf(node)}`, spec)).status).toBe(200);
    const shown = (await rig.get('/nodes/n1')).json as JsonObject;
    expect(valueAt(shown['Spec'], stepsOf(path))).toEqual(value);
  });

  test('the role of the last manager is not changed', async () => {
    const rig = new ApiRig();
    await rig.cluster.populate();
    const node = (await rig.get('/nodes/n1')).json as JsonObject;
    const answer = await rig.post(`/nodes/n1/update?version=${versionOf(node)}`, {
      Role: 'worker',
      Availability: 'active',
    });
    expect(answer).toMatchObject({
      status: 400,
      json: {
        message:
          'rpc error: code = FailedPrecondition desc = attempting to demote the last manager of the swarm',
      },
    });
  });
});

describe('a field of the cluster', () => {
  test.each(Object.entries(clusterSamples))(
    '%s is kept or refused by name',
    async (path, sample) => {
      const rig = new ApiRig();
      rig.found();
      const before = (await rig.get('/swarm')).json as JsonObject;
      const spec = withValue(before['Spec'] ?? {}, stepsOf(path), valueOf(sample));
      const answer = await rig.post(`/swarm/update?version=${versionOf(before)}`, spec);
      if ('refused' in sample) {
        expect(answer).toMatchObject({
          status: 501,
          json: { message: `${sample.as} is not supported yet` },
        });
        return;
      }
      if ('rotates' in sample) {
        expect([answer.status, answer.text]).toEqual([
          400,
          expect.stringContaining('no roots here'),
        ]);
        return;
      }
      expect(answer).toMatchObject({ status: 200 });
      const after = (await rig.get('/swarm')).json as JsonObject;
      expect(valueAt(after['Spec'], stepsOf(path))).toEqual(valueOf(sample));
    },
  );
});

test.skipIf(definitions === undefined).each<[string, Samples]>([
  ['ServiceSpec', serviceSamples],
  ['SwarmSpec', clusterSamples],
  ['NodeSpec', nodeSamples],
])('every field of %s has a sample here', { tags: ['shared'] }, (name, samples) => {
  expect(Object.keys(samples).sort()).toEqual(definitions?.leavesOf(name).toSorted());
});

test('networks that came as ServiceSpec.Networks are shown there until API 1.43', async () => {
  const rig = furnishedRig();
  const lifecycle = newClusterLifecycle({ level: newestLevel });
  const value = newCluster({ id: 'c1', lifecycle });
  rig.store.change({ ops: [createOp({ kind: 'cluster', value })] });
  const Networks = [{ Target: 'net1' }];
  await rig.post('/v1.41/services/create', { ...minimal, Networks });
  const places = async (path: string, steps = 'Spec'): Promise<unknown[]> => {
    const { json } = await rig.get(path);
    const spec = valueAt([json].flat()[0] as JsonValue, [steps]) as JsonValue;
    return [valueAt(spec, ['Networks']), valueAt(spec, ['TaskTemplate', 'Networks'])];
  };
  for (const path of ['/v1.43/services', '/v1.41/services/s1?insertDefaults=1'])
    expect(await places(path)).toEqual([Networks, undefined]);
  for (const path of ['/v1.44/services/s1', '/services/s1'])
    expect(await places(path)).toEqual([undefined, Networks]);

  const { Version } = (await rig.get('/services/s1')).json as { Version: { Index: number } };
  const moved = specWith('TaskTemplate.Networks', [{ Target: 'net2' }]);
  await rig.post(`/v1.41/services/s1/update?version=${Version.Index}`, moved);
  expect(await places('/v1.41/services/s1')).toEqual([undefined, [{ Target: 'net2' }]]);
  expect(await places('/v1.41/services/s1', 'PreviousSpec')).toEqual([Networks, undefined]);
});
