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
import { featureLevel, levelNeeded } from '../levels.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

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
  level: featureLevel.releases,
  facets: [
    {
      facet: Facet.spec,
      kind: 'stackMemory',
      field: 'memory',
      property: 'memory',
      versionProperty: 'specVersion',
      empty: newStackMemory,
      levelOf: ({ origin, data, pathStates, copy, noteDigests, updates, names }: StackMemory) =>
        levelNeeded({
          declaredNames: names.length > 0,
          imageUpdates: updates !== undefined,
          stackOrigins: origin !== undefined,
          dataRecords: data !== undefined,
          databaseVersions:
            data !== undefined &&
            (data.images.some((one) => one.database) ||
              data.mounts.some((one) => one.pinnedImage || one.server)),
          checkpoints: copy !== undefined,
          privatePorts: copy?.isClosed === true,
          deployNotes: noteDigests.length > 0,
          composeMounts: pathStates.size > 0,
        }),
    },
    {
      facet: Facet.lifecycle,
      kind: 'stackReleases',
      field: 'releases',
      property: 'releases',
      versionProperty: 'lifecycleVersion',
      empty: newStackReleases,
      levelOf: ({ history, answers, preview, commands, isForCommands, ...rest }: StackReleases) =>
        levelNeeded({
          checkpoints:
            rest.takesCheckpoints ||
            [...rest.removed, ...history].some(({ checkpoint, data }) => checkpoint ?? data),
          reservedNames: [...rest.removed, ...history].some((one) => one.addedNames.length > 0),
          waitingOperations:
            Boolean(rest.lock?.purpose) ||
            [...rest.removed, ...history].some(
              (one) => one.beganAtMs > 0 || one.interruption !== '' || one.failure?.isRemoval,
            ),
          databaseVersions: [...rest.removed, ...history].some((one) => one.keptImages.size > 0),
          databaseReturns: history.some(({ returns }) => returns.length > 0),
          rollbackProbes: history.some(({ siteFailure }) => siteFailure !== ''),
          heldReleases:
            rest.lastNumber > 0 ||
            [...rest.removed, ...history].some(
              (one) => one.heldUntilMs > 0 || one.checkpoint?.ranNoJob,
            ),
          dataRecords: answers.length > 0,
          checkpointLimits: history.some(({ checkpoint }) => checkpoint?.copyLimitMs),
          neededCheckpoints: [...rest.removed, ...history].some((one) => one.checkpoint?.isNeeded),
          previews: preview !== undefined,
          stackCommands: commands.length > 0 || isForCommands,
          patientReleases: history.some((one) => one.isExtensible || one.isWithdrawn),
          oneOffReleases: history.some((one) => one.isForOneOff),
          imageUpdates: history.some((one) => one.isUpdate),
          runCheckpoints: history.some((one) => one.isCheckpointOnly),
          stackOrigins: history.some(({ origin }) => origin !== undefined),
          deployNotes: history.some(({ origin }) => origin?.isDirty),
          memorySaves: history.some(({ checkpoint }) =>
            checkpoint?.volumes.some(({ unsaved }) => unsaved !== undefined),
          ),
          namedRoutes: history.some(({ probed }) => probed.some(({ route }) => route !== '')),
          routeProbes: history.some(({ probed }) => probed.length > 0),
          clientVerdicts: history.some(
            ({ tally }) => tally && tally.unanswered + tally.clientErrors > 0,
          ),
        }),
    },
    {
      facet: Facet.status,
      kind: 'stackTags',
      field: 'tags',
      property: 'tags',
      versionProperty: 'statusVersion',
      isDeletable: true,
      levelOf: ({ checks, mentions }: StackTags) =>
        levelNeeded({
          imageUpdates: true,
          newerTags: mentions.length > 0 || checks.some(({ newer }) => newer),
        }),
    },
  ],
});

export const releaseParts: TableDescription<PartRow, ReleasePart> = plainTable({
  kind: 'releasePart',
  level: featureLevel.releases,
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
      levelOf: () => featureLevel.variables,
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
  level: featureLevel.heldReleases,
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
