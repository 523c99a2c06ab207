// Everything that limits one spec of a stack token.
import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { filesLabel } from '../../../common/pure/labels/labels.ts';
import { routeSecretsIn } from '../../../common/pure/routes/route-secret-name.ts';
import { isGranted } from '../../../common/pure/access/stack-scope.ts';
import { proxiesAskedFor, type ProxyKind } from '../../../common/pure/stacks/proxy-marks.ts';
import { parseTreeReferences } from '../../../common/pure/stacks/tree-mounts.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { mayUseTree, ownsVolume } from '../../stacks/plan/rules/owners.ts';
import { servicesOfStack } from '../../stacks/rules/stack.ts';
import { nodesAsked, nodesWithImage, type Nodes } from '../../stacks/plan/local-images.ts';
import { isReporting } from '../../store/node-status.ts';
import { askNodes } from '../../volumes/api/survey.ts';
import { addressRefusals } from './addresses.ts';
import { foreignImage, imageRefusals, needsRegistry } from './images.ts';
import { identityRefusals } from './names.ts';
import { listenerRefusals, portRefusals } from './ports.ts';
import { fileRefusals, referenceRefusals, shareRefusals, type RequestLimit } from './references.ts';
import { unlessGranted, type Refusal, type Limit } from '../scope/refusal.ts';
import { trafficRefusals } from './traffic.ts';
import { foreignVolume, namedVolumes } from '../scope/volumes.ts';

/** A node expands a template in a variable's name too, so the name may become `VIRTUAL_HOST`. */
const templatedName = /^[^=]*\{\{/;

const settingNames: Readonly<Record<ProxyKind, RegExp>> = {
  traefik: /^traefik\./i,
  caddy: /^caddy/,
  'nginx-proxy': new RegExp(`^VIRTUAL_|${templatedName.source}`),
};

/** The refusals that follow from the store. The spec may be a client's or an admitted one. */
export function specRefusals(limit: RequestLimit, spec: ServiceSpec): Refusal[] {
  return [
    identityRefusals,
    imageRefusals,
    referenceRefusals,
    shareRefusals,
    trafficRefusals,
    portRefusals,
    addressRefusals,
    proxyRefusals,
    labelRefusals,
    treeRefusals,
  ].flatMap((check) => check(limit, spec));
}

function labelRefusals(limit: RequestLimit, { labels }: ServiceSpec): Refusal[] {
  return routeSecretsIn(labels).flatMap(({ label, name }) =>
    fileRefusals(limit, 'secret', name, label),
  );
}

function treeRefusals({ view, scope, brings }: RequestLimit, spec: ServiceSpec): Refusal[] {
  const label = spec.task?.container?.labels.get(filesLabel) ?? spec.labels.get(filesLabel) ?? '';
  const trees = attempt(() => parseTreeReferences(label));
  return (isShoalError(trees) ? [] : trees)
    .filter(({ hash }) => !brings?.has(`tree:${hash}`) && !mayUseTree(view, scope, hash))
    .map(({ hash }) => ({ key: 'volumes', text: `the file tree ${hash} has not been uploaded` }));
}

/** The refusals for what only the nodes know: a volume that none has reported, an image that was never pushed, and a port in use. */
export async function engineRefusals(
  limit: RequestLimit,
  nodes: Nodes,
  spec: ServiceSpec,
  isImageConfirmed: boolean = false,
): Promise<Refusal[]> {
  const { view, scope } = limit;
  const reporting = view.nodes().filter(isReporting);
  const names = namedVolumes(spec).filter(
    (name) => !ownsVolume(view, scope, name) && !isGranted(scope, 'volume', name),
  );
  const answers = await askNodes(
    nodes,
    names.length > 0 ? reporting : [],
    { names, measure: false },
    nodes.signal,
  );
  const found = [...answers.values()].flatMap((answer) =>
    typeof answer === 'string' ? [] : answer,
  );
  const { image = '' } = spec.task?.container ?? {};
  const mayBeLocal =
    !isImageConfirmed &&
    needsRegistry(limit, image) &&
    (reporting.length > nodesAsked || (await nodesWithImage(nodes, reporting, image)).length > 0);
  return [
    ...names.filter((name) => found.some(({ copy }) => copy?.name === name)).map(foreignVolume),
    ...(mayBeLocal ? [foreignImage(image)] : []),
    ...(await listenerRefusals(limit, nodes, spec)),
  ];
}

/**
 * A proxy that reads the engine's socket obeys the labels of every stack, and its rules can match any host name.
 * A stack keeps the settings that one of its services has, if none of them changes.
 */
function proxyRefusals(limit: Limit, spec: ServiceSpec): Refusal[] {
  const { labels = new Map<string, string>(), env = [] } = spec.task?.container ?? {};
  const kinds = new Set([...proxiesAskedFor(spec.labels, []), ...proxiesAskedFor(labels, env)]);
  if (env.some((entry) => templatedName.test(entry))) kinds.add('nginx-proxy');
  return [...kinds].flatMap((kind) => {
    const wanted = settingsOf(spec, kind);
    const own = servicesOfStack(limit.view, limit.stack);
    if (own.some(({ current }) => settingsOf(current.spec, kind) === wanted)) return [];
    return unlessGranted(limit, 'proxy', kind, {
      key: kind === 'nginx-proxy' ? 'environment' : 'labels',
      text: `a new or changed setting for ${kind} can claim the host names of other stacks`,
    });
  });
}

function settingsOf({ labels, task }: ServiceSpec, kind: ProxyKind): string {
  const ofLabels = [labels, task?.container?.labels ?? []].map((one) =>
    [...one].map(([name, value]) => `${name}=${value}`),
  );
  return JSON.stringify(
    [...ofLabels, task?.container?.env ?? []].map((entries) =>
      entries.filter((entry) => settingNames[kind].test(entry)).toSorted(),
    ),
  );
}
