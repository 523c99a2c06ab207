import {
  type StackTags,
  Facet,
  newReleasePartSpec,
  newStackMemory,
  newStackReleases,
  type ReleasePart,
  type ReleasePartSpec,
  type ReleaseStep,
  type Stack,
  type StackMemory,
  type StackReleases,
  type VariableRecord,
  newKeptObjectSpec,
  type KeptObject,
  type KeptObjectSpec,
} from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { levelNeeded } from '../levels.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';
import { specLevel } from './spec-level.ts';

/** A stack with the history of its releases. Its id is its name. */
export interface StackRow extends BaseRow {
  readonly memory: StackMemory;
  readonly releases: StackReleases;
  readonly tags: StackTags | undefined;
  readonly statusVersion: number;
  readonly specVersion: number;
  readonly lifecycleVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** One service of a release. */
export interface PartRow extends BaseRow {
  readonly spec: ReleasePartSpec;
  readonly before: ServiceSpec | undefined;
  readonly step: ReleaseStep | undefined;
  readonly variables: VariableRecord | undefined;
  readonly networkVersion: number;
  readonly specVersion: number;
  readonly desiredVersion: number;
  readonly statusVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** The index key of the parts of all releases of a stack. */
export function stackKey(name: string): string {
  return `stack/${name}`;
}

/** The index key of the parts of one release. */
export function releaseKey(id: string): string {
  return `release/${id}`;
}

export const stacks: TableDescription<StackRow, Stack> = plainTable({
  kind: 'stack',
  facets: [
    {
      facet: Facet.spec,
      kind: 'stackMemory',
      field: 'memory',
      property: 'memory',
      versionProperty: 'specVersion',
      empty: newStackMemory,
      levelOf: ({ copy, names }: StackMemory) =>
        levelNeeded({
          declaredNames: names.length > 0,
          privatePorts: copy?.isClosed === true,
          keptData: Boolean(copy?.at || copy?.kept.length || copy?.isQuiet),
          rewind: copy?.kept.some(({ replay }) => replay) === true,
        }),
    },
    {
      facet: Facet.lifecycle,
      kind: 'stackReleases',
      field: 'releases',
      property: 'releases',
      versionProperty: 'lifecycleVersion',
      empty: newStackReleases,
      levelOf: ({ history, removed }: StackReleases) =>
        levelNeeded({
          databaseReturns: [...removed, ...history].some(({ returns }) => returns.length > 0),
          postgresUpgrades: [...removed, ...history].some(({ upgrades }) => upgrades.length > 0),
          plannedRestarts: [...removed, ...history].some(({ tally }) => tally?.longestWaitMs),
          neededCheckpoints: [...removed, ...history].some((one) => one.checkpoint?.isNeeded),
        }),
    },
    {
      facet: Facet.status,
      kind: 'stackTags',
      field: 'tags',
      property: 'tags',
      versionProperty: 'statusVersion',
      isDeletable: true,
    },
  ],
});

export const releaseParts: TableDescription<PartRow, ReleasePart> = plainTable({
  kind: 'releasePart',
  facets: [
    {
      facet: Facet.spec,
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newReleasePartSpec,
    },
    {
      facet: Facet.desired,
      kind: 'releaseBefore',
      field: 'before',
      property: 'before',
      versionProperty: 'desiredVersion',
      isDeletable: true,
      levelOf: specLevel,
    },
    {
      facet: Facet.status,
      kind: 'releaseStep',
      field: 'step',
      property: 'step',
      versionProperty: 'statusVersion',
      isDeletable: true,
    },
    {
      facet: Facet.network,
      kind: 'releaseVariables',
      field: 'variables',
      property: 'variables',
      versionProperty: 'networkVersion',
      isDeletable: true,
    },
  ],
  keys: ({ spec }) => [stackKey(spec.stack), releaseKey(spec.releaseId)],
});

interface KeptObjectRow extends BaseRow {
  readonly spec: KeptObjectSpec;
  readonly specVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const keptObjects: TableDescription<KeptObjectRow, KeptObject> = plainTable({
  kind: 'keptObject',
  facets: [
    {
      facet: Facet.spec,
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newKeptObjectSpec,
    },
  ],
  keys: ({ spec }) => [stackKey(spec.stack)],
});
