import { FieldTree } from './field-tree.ts';
import type { JsonValue } from '../../common/pure/text/json.ts';

interface Gate {
  /**
   * The API minor version that introduced the fields. They are dropped from older clients'
   * requests.
   */
  readonly since: number;
  readonly paths: readonly string[];
}

const container = 'TaskTemplate.ContainerSpec';

/** Minor versions of the API 1.x and the fields that came with them (Docker's `adjustForAPIVersion`). */
const gates: readonly Gate[] = [
  {
    since: 40,
    paths: [
      `${container}.Sysctls`,
      `${container}.Privileges.CredentialSpec.Config`,
      'TaskTemplate.Placement.MaxReplicas',
    ],
  },
  {
    since: 41,
    paths: [
      `${container}.CapabilityAdd`,
      `${container}.CapabilityDrop`,
      `${container}.Ulimits`,
      'TaskTemplate.Resources.Limits.Pids',
      'Mode.ReplicatedJob',
      'Mode.GlobalJob',
    ],
  },
  {
    since: 44,
    paths: [
      `${container}.Privileges.Seccomp`,
      `${container}.Privileges.AppArmor`,
      `${container}.Privileges.NoNewPrivileges`,
      `${container}.Healthcheck.StartInterval`,
    ],
  },
  {
    since: 46,
    paths: [`${container}.Mounts.*.TmpfsOptions.Options`, `${container}.OomScoreAdj`],
  },
  {
    since: 52,
    paths: ['TaskTemplate.Resources.SwapBytes', 'TaskTemplate.Resources.MemorySwappiness'],
  },
];

/** From this API minor version on, a service's legacy `Networks` field is ignored. */
export const legacyNetworksUntil = 44;

/** The fields to drop, precomputed for each API minor version at which the set changes. */
const cuts = [0, ...gates.map(({ since }) => since), legacyNetworksUntil]
  .toSorted((one, other) => one - other)
  .map((from) => ({ from, fields: fieldsToDrop(from) }));

/** Removes from a ServiceSpec the fields that do not exist in API version 1.`minor`. */
export function adjustForApiVersion(spec: JsonValue, minor: number): JsonValue {
  const cut = cuts.findLast(({ from }) => from <= minor);
  return cut === undefined ? spec : cut.fields.without(spec);
}

/**
 * Like `adjustForApiVersion`, for a request without a version, as `shoal` sends it. It keeps all
 * newer fields whatever the engine supports: otherwise scaling a service through a manager with an
 * old engine would remove its seccomp profile.
 */
export function adjustWithoutApiVersion(spec: JsonValue, offeredMinor: number): JsonValue {
  return offeredMinor < legacyNetworksUntil ? spec : adjustForApiVersion(spec, Infinity);
}

function fieldsToDrop(minor: number): FieldTree<true> {
  const gated = gates.filter(({ since }) => minor < since).flatMap(({ paths }) => paths);
  const legacy = minor < legacyNetworksUntil ? [] : ['Networks'];
  return new FieldTree([...gated, ...legacy].map((path) => [path, true]));
}
