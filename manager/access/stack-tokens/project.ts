// Limits a stack token's project. The request is checked before it is planned, because a plan would describe what it names.
import { fileReferences } from '../../../common/pure/docker/file-references.ts';
import { canonicalTag } from '../../../common/pure/images/image-reference.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { Project, ProjectService } from '../../../proto/ports/stack-api.ts';
import { routeSecretsIn } from '../../../common/pure/routes/route-secret-name.ts';
import { ownsVolume } from '../../stacks/plan/rules/owners.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import type { Nodes } from '../../stacks/plan/local-images.ts';
import { fileTables } from '../../stacks/plan/objects.ts';
import type { ServicePlan } from '../../stacks/plan/service.ts';
import { subnetRefusals } from './addresses.ts';
import { serviceNameRefusals } from './names.ts';
import { isNameOfStack } from '../scope/stack-names.ts';
import { listenerRefusals } from './ports.ts';
import { fileRefusals, networkOf, networkRefusals, type RequestLimit } from './references.ts';
import { type Limit, type Refusal, unlessGranted } from '../scope/refusal.ts';
import { engineRefusals, specRefusals } from './spec.ts';
import { volumeRefusals } from '../scope/volumes.ts';
import type { ImageChoice } from '../../stacks/plan/images.ts';
import { copyOf } from '../../stacks/rules/stack-copy.ts';

export function projectRefusals(given: Limit, project: Project): readonly Refusal[] {
  const { services, networks, files, externalVolumes, oneOff } = project;
  const brings = new Set([
    ...newParts(given, project),
    ...files.flatMap(({ kind, name, input }) => (input ? `${kind}:${name}` : [])),
  ]);
  const limit = { ...given, brings };
  const ofServices = services.flatMap((service) => {
    const labels = new Map(service.spec.labels).set(stackNamespaceLabel, limit.stack);
    return [
      ...specRefusals(limit, { ...service.spec, labels }),
      ...linkRefusals(limit, service),
    ].map((one) => ({
      ...one,
      service: service.name,
    }));
  });
  const copy = copyOf(limit.view, limit.stack);
  const needsSource = Boolean(project.allow?.length) || Boolean(copy?.unfilled.size);
  const source = project.dataFrom || (needsSource && copy?.sources[0]);
  const ofData = { key: '--data-from', text: `the stack holds the data of ${source}` };
  const others = [
    ...(source ? unlessGranted(limit, 'data', source, ofData) : []),
    ...networks.flatMap((one) => [
      ...networkRefusals(limit, one.name),
      ...(one.spec && networkOf(limit.view, one.name)?.spec.name !== one.name
        ? subnetRefusals(limit, { ...one.spec, name: one.name })
        : []),
    ]),
    ...files.flatMap(({ kind, name, input }) => (input ? [] : fileRefusals(given, kind, name))),
    ...externalVolumes.flatMap((name) => volumeRefusals(limit, name, false)),
    ...(oneOff?.Name ? serviceNameRefusals(limit, oneOff.Name, '--name') : []),
  ];
  return [
    ...ofServices,
    ...others.filter(({ text }) => !ofServices.some((one) => one.text === text)),
  ];
}

/** The ports of a refused project that programs hold. Its plan would find them, but only at the next attempt. */
export async function heldPortRefusals(
  limit: Limit,
  nodes: Nodes,
  { services }: Project,
): Promise<readonly Refusal[]> {
  const check = async ({ name: service, spec }: ProjectService): Promise<Refusal[]> =>
    (await listenerRefusals(limit, nodes, spec)).map((one) => ({ ...one, service }));
  return (await Promise.all(services.map(check))).flat();
}

function newParts(
  limit: Limit,
  { pendingImages, pendingTrees, networks }: Project,
): readonly string[] {
  return [
    ...[...pendingImages.keys()].map((tag) => `image:${canonicalTag(tag)}`),
    ...pendingTrees.map((hash) => `tree:${hash}`),
    ...networks
      .filter(
        ({ name, spec }) => spec && !networkOf(limit.view, name) && isNameOfStack(limit, name),
      )
      .map(({ name }) => `network:${name}`),
  ];
}

/** On a shared network, any link but a guest's would draw the services of other stacks to its node. */
function linkRefusals(limit: RequestLimit, { groupFacts }: ProjectService): Refusal[] {
  return (groupFacts?.Links ?? []).flatMap(({ Network, Role }) => {
    if (!Network) return [];
    const row = networkOf(limit.view, Network);
    const refusals = networkRefusals(limit, Network);
    if (
      refusals.length > 0 ||
      Role === 'guest' ||
      !row ||
      isInScope(limit.scope, stackOf(row.spec))
    )
      return refusals;
    return [
      {
        key: 'networks',
        text: `only an admin can place the other services of the network ${Network}`,
      },
    ];
  });
}

/** Drops the preferences for the homes of foreign volumes, which the plan's nodes would reveal. */
export function withOwnPreferences({ view, scope }: Limit, project: Project): Project {
  const services = project.services.map(({ groupFacts, ...service }) => ({
    ...service,
    groupFacts: groupFacts && {
      ...groupFacts,
      Volumes: groupFacts.Volumes.filter((name) => ownsVolume(view, scope, name)),
    },
  }));
  return { ...project, services };
}

export interface LookedUpProject extends Project {
  /** By service. */
  readonly images: ReadonlyMap<string, ImageChoice>;
}

/** Checks the specs that a release would store. A rollback has no project. */
export async function plannedRefusals(
  given: Limit,
  nodes: Nodes,
  services: readonly ServicePlan[],
  project: LookedUpProject | undefined,
): Promise<readonly Refusal[]> {
  const { view } = given;
  const uploads = project === undefined ? [] : newParts(given, project);
  const check = async ({ name: service, spec }: ServicePlan): Promise<Refusal[]> => {
    const files = [
      ...fileReferences(spec.task?.container),
      ...routeSecretsIn(spec.labels).map(({ name }) => ({ kind: 'secret' as const, name })),
    ];
    // Admission has found all of these, so the plan itself creates those that the store lacks.
    const brings = new Set([
      ...uploads,
      ...(spec.task?.networks ?? []).flatMap(({ target }) =>
        networkOf(view, target) ? [] : `network:${target}`,
      ),
      ...files.flatMap(({ kind, name }) =>
        view.named(fileTables[kind], name).length > 0 ? [] : `${kind}:${name}`,
      ),
    ]);
    const limit = { ...given, brings };
    const isConfirmed = project !== undefined && project.images.get(service)?.doubt === undefined;
    const refusals = [
      ...specRefusals(limit, spec),
      ...(await engineRefusals(limit, nodes, spec, isConfirmed)),
    ];
    return refusals.map((one) => ({ ...one, service }));
  };
  const members = services.filter(({ action }) => action !== 'remove' && action !== 'orphan');
  return (await Promise.all(members.map(check))).flat();
}
