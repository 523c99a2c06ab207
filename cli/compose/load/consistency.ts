// The rules that involve more than one key of a merged project.
import { cleanPath } from './posix-path.ts';
import { suggestion } from './suggestion.ts';
import {
  entriesOf,
  isMapping,
  itemsOf,
  type Mapping,
  type Origin,
  type Problems,
  textAt,
  type Tree,
  treeAt,
} from './tree.ts';
import { type Use, usesOf } from './uses.ts';
import { standbyLabel } from '../../../common/pure/labels/labels.ts';

/** Keys of a service that say the same as a key of `deploy`. */
const synonyms: Readonly<Record<string, string>> = {
  scale: 'replicas',
  cpus: 'resources.limits.cpus',
  mem_limit: 'resources.limits.memory',
  mem_reservation: 'resources.reservations.memory',
  pids_limit: 'resources.limits.pids',
};

/** @param declared all services, also those that no active profile enables */
export function checkConsistency(project: Tree, declared: Mapping, problems: Problems): void {
  const services = entriesOf(treeAt(project, 'services'));
  const containers = new Map<string, string>();
  for (const [name, service] of services) {
    checkService(service, problems);
    checkMountTargets(service, problems);
    for (const use of usesOf(service)) {
      const isOptional =
        use.section === 'services' &&
        textAt(service, 'depends_on', use.name, 'required') === 'false';
      if (!(isOptional && declared.has(use.name))) checkUse(use, { project, declared, problems });
    }
    const container = textAt(service, 'container_name');
    if (container === undefined) continue;
    if (containers.has(container))
      problems.error(
        treeAt(service, 'container_name')?.origin,
        `the service "${containers.get(container)}" has the same container name`,
      );
    containers.set(container, name);
  }
  checkCycles(services, problems);
  checkResources(project, problems);
  warnOfUnusedStandbys(project, declared, problems);
}

/** True also for a value with an error, which needs no second one. */
function isGiven(tree: Tree | undefined): tree is Tree {
  return tree !== undefined && tree.value !== '';
}

function checkUse(
  { section, name, origin }: Use,
  { project, declared, problems }: { project: Tree; declared: Mapping; problems: Problems },
): void {
  const all = treeAt(project, section);
  const known = entriesOf(all);
  if (isGiven(known.get(name)) || (isGiven(all) && all.value === undefined)) return;
  if (section === 'services' && treeAt(project, 'jobs', name) !== undefined) return;
  const other = section === 'services' ? declared.get(name) : undefined;
  const shown = origin.written?.includes('$') === true ? origin.written : name;
  if (!isGiven(other))
    problems.error(
      origin,
      `"${shown}" is not among the top-level ${section}${suggestion(name, known.keys())}`,
    );
  else if (isMapping(other.value))
    problems.error(
      origin,
      `no active profile enables the service "${shown}"; add one with --profile`,
    );
}

function checkService(service: Tree, problems: Problems): void {
  const at = (path: string): Tree | undefined => treeAt(service, ...path.split('.'));
  const text = (path: string): string | undefined => textAt(at(path));
  const fail = (path: string, message: string): void => {
    problems.error((at(path) ?? service).origin, message);
  };
  if (!['image', 'build', 'provider'].some((key) => isGiven(at(key))))
    fail('image', 'the service needs an image or a build');
  if (text('build.dockerfile') && text('build.dockerfile_inline'))
    fail('build.dockerfile', 'give either dockerfile or dockerfile_inline');
  const platforms = itemsOf(at('build.platforms')).map((item) => textAt(item));
  if (text('platform') && platforms.length > 0 && !platforms.includes(text('platform')))
    fail('platform', 'it must be one of build.platforms');
  if (text('network_mode') && entriesOf(at('networks')).size > 0)
    fail('network_mode', 'give either network_mode or networks');
  if (!/^(?:CMD|CMD-SHELL|NONE)$/.test(textAt(at('healthcheck.test'), 0) ?? 'NONE'))
    fail('healthcheck.test', 'the list must start with CMD, CMD-SHELL or NONE');
  for (const [key, path] of Object.entries(synonyms)) {
    const own = text(key);
    const deployed = text(`deploy.${path}`);
    if (
      own !== undefined &&
      deployed !== undefined &&
      own !== deployed &&
      (own !== '0' || key === 'scale')
    )
      fail(key, `it differs from deploy.${path}; keep one of them`);
  }
  if (text('container_name') && Number(text('scale') ?? text('deploy.replicas')) > 1)
    fail('container_name', 'a service with several replicas cannot have a container name');
  for (const rule of itemsOf(at('develop.watch'))) {
    if (textAt(rule, 'action')?.startsWith('sync') === true && !isGiven(treeAt(rule, 'target')))
      problems.error(rule.origin, 'it needs the key "target"');
  }
}

function checkMountTargets(service: Tree, problems: Problems): void {
  const taken = new Map<string, Origin>();
  for (const mount of [
    ...itemsOf(treeAt(service, 'tmpfs')),
    ...itemsOf(treeAt(service, 'volumes')),
  ]) {
    const given = textAt(mount, 'target') ?? textAt(mount)?.split(':', 1)[0];
    if (given === undefined) continue;
    const other = taken.get(cleanPath(given));
    if (other !== undefined) problems.error(mount.origin, `${other.key} has the same target`);
    taken.set(cleanPath(given), mount.origin);
  }
}

function checkCycles(services: Mapping, problems: Problems): void {
  const done = new Set<string>();
  for (const start of services.keys()) {
    const dependenciesOf = (name: string): Iterator<[string, Tree], undefined> =>
      entriesOf(treeAt(services.get(name), 'depends_on')).entries();
    const trail = done.has(start) ? [] : [{ name: start, rest: dependenciesOf(start) }];
    for (let last = trail.at(-1); last !== undefined; last = trail.at(-1)) {
      const [name, dependency] = last.rest.next().value ?? [];
      if (name === undefined) {
        done.add(last.name);
        trail.pop();
      } else if (!done.has(name) && dependency?.value !== undefined) {
        const at = trail.findIndex((step) => step.name === name);
        if (at === -1) trail.push({ name, rest: dependenciesOf(name) });
        else {
          const cycle = [...trail.slice(at).map((step) => step.name), name].join(' -> ');
          problems.error(
            dependency.origin,
            `the services depend on each other in a cycle: ${cycle}`,
          );
        }
      }
    }
  }
}

function checkResources(project: Tree, problems: Problems): void {
  const given = (tree: Tree, keys: readonly string[]): string[] =>
    keys.filter((key) => isGiven(treeAt(tree, key)));
  const resources = (section: string): Tree[] =>
    [...entriesOf(treeAt(project, section)).values()].filter(({ value }) => isMapping(value));
  for (const volume of resources('volumes')) {
    if (textAt(volume, 'external') !== 'true') continue;
    const hint = treeAt(treeAt(volume, 'labels'), standbyLabel)
      ? '; give it a standby with "shoal volume standby add"'
      : '';
    for (const key of given(volume, ['driver', 'driver_opts', 'labels']))
      problems.error(treeAt(volume, key)?.origin, `an external volume takes only a name${hint}`);
  }
  for (const section of ['secrets', 'configs']) {
    const keys =
      section === 'secrets' ? ['file', 'environment'] : ['file', 'environment', 'content'];
    for (const file of resources(section)) {
      const sources = keys.filter(
        (key) => treeAt(file, key)?.value === '' || isGiven(treeAt(file, key)),
      );
      if (sources.length > 1 || sources.length + given(file, ['external', 'driver']).length === 0)
        problems.error(
          file.origin,
          `it needs exactly one of ${keys.join(', ')}, or external: true`,
        );
    }
  }
}

/** An unused volume is dropped from the project, although its label shows that it was meant to hold data. */
function warnOfUnusedStandbys(project: Tree, declared: Mapping, problems: Problems): void {
  for (const [key, volume] of entriesOf(treeAt(project, 'volumes'))) {
    if (treeAt(volume, 'labels', standbyLabel) === undefined) continue;
    const uses = [...declared.values()].flatMap((service) => usesOf(service));
    if (uses.some(({ section, name }) => section === 'volumes' && name === key)) continue;
    problems.warn(
      volume.origin,
      `no service mounts this volume, so ${standbyLabel} has no effect: add it to a service's "volumes"`,
    );
  }
}
