import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { canonicalTag } from '../../../common/pure/images/image-reference.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import type { StackPaths } from '../../../proto/http/stack-paths.ts';
import { readRecipes, type Recipe } from '../../compose/build/recipes.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import type { ComposeMount } from '../../compose/model.ts';
import type { ProjectDisk } from '../../compose/paths/disk.ts';
import { readProjectPaths, type ProjectPath } from '../../compose/paths/project-paths.ts';
import type { ProjectSource } from '../../compose/paths/uses.ts';
import { runtimeDifferences } from '../../compose/translate/differences.ts';
import { projectKeys } from '../../compose/translate/extension.ts';
import type { KeyFinding } from '../../compose/translate/findings.ts';
import { withInheritedMounts } from '../../compose/translate/sharing.ts';
import { translateProject, type Translation } from '../../compose/translate/translate.ts';
import { textAt } from '../../render/json-fields.ts';
import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';
import type { PlanQuestion } from '../../../proto/http/stacks.ts';
import { digestLength } from '../../../common/pure/stacks/variables.ts';
import type { ServiceVariables } from '../../../proto/http/variables.ts';
import { planQuestion } from '../../../proto/http/plan-questions.ts';

/** No secret, config or seccomp profile may be larger. */
const maxFileBytes = 1024 * 1024;

/** A project as the cluster will get it. */
export interface PreparedProject extends Pick<Translation, 'request'> {
  readonly recipes: readonly Recipe[];
  readonly paths: readonly ProjectPath[];
  readonly classes: Readonly<Record<string, string>>;
  readonly states: StackPaths['States'] | undefined;
  /** True for a service's mount of a project path. */
  readonly isInProject: (service: string, mount: ComposeMount) => boolean;
  /** The keys that are changed or ignored, as `FILE:LINE: KEY: MESSAGE`. */
  readonly notes: readonly string[];
  /** The same, with one line for all notes that say the same about the same key. A note's `topic` leaves out its line number. */
  readonly foldedNotes: readonly { readonly text: string; readonly topic?: string }[];
  /** The notes about the project paths that a service mounts. */
  readonly pathNotes: (service: string) => readonly string[];
}

/**
 * Reads the project's files and translates it. `remembered` has the classes of its paths.
 * @throws CliError with every key that is refused
 */
export function prepareProject(
  loaded: ComposeProject & ProjectSource & { readonly skipsBuilds?: boolean },
  disk: ProjectDisk,
  remembered: Readonly<Record<string, string>>,
  cluster?: StackPaths,
): PreparedProject {
  const project = { ...loaded, model: withInheritedMounts(loaded.model) };
  const absolute = (path: string): string =>
    path.startsWith('/') ? path : `${project.directory}/${path}`;
  const { paths, classes, states, projectMount, ...read } = readProjectPaths(
    project,
    disk,
    remembered,
    cluster,
  );
  const { findings, request, builds } = translateProject(read.model, {
    projectMount,
    variable: project.variable,
    readFile: (path) => readFile(disk, absolute(path)),
  });
  const { recipes, ...built } = readRecipes(project, builds, disk);
  const all = [
    ...read.findings,
    ...findings.filter(
      ({ path }) => !project.isAnchor(path) || projectKeys.includes(String(path[1])),
    ),
    ...(loaded.skipsBuilds === true ? [] : built.findings),
  ];
  const text = ({ kind, path, message }: KeyFinding): string =>
    printable(
      `${project.locate(path)}: ${keyText(path)}: ${kind === 'ignored' ? 'ignored: ' : ''}${message}`,
    );
  const refused = all.filter(({ kind }) => kind === 'refused');
  if (refused.length > 0) throw new CliError(refused.map(text).join('\n'));
  const modeOf = (path: string): number | undefined =>
    disk.status(disk.realPath(absolute(path)) ?? absolute(path))?.mode;
  all.push(...runtimeDifferences(project.model, request, modeOf));
  const foldedNotes = [...Map.groupBy(all, topicOf).values()].flatMap((same) => {
    const [first, ...rest] = same;
    // Without a topic, every deploy shows the note.
    const isIdleKey = first?.kind === 'ignored' && first.path.includes('x-shoal');
    const topic = isIdleKey ? '' : JSON.stringify(same);
    return first ? { text: text(first) + printable(repeatsText(rest)), topic } : [];
  });
  const isInProject: PreparedProject['isInProject'] = (service, mount) =>
    mount.type === 'bind' && projectMount(service, mount) !== undefined;
  // A path's note stands at the mount of only one of its services.
  const pathNotes = (service: string): readonly string[] => {
    const sharing = paths.flatMap(({ services }) => (services.includes(service) ? services : []));
    return read.findings.filter(({ path }) => sharing.includes(String(path[1]))).map(text);
  };
  const tags = new Set([...project.builtImages, ...builds.map(({ tag }) => tag)].map(canonicalTag));
  return {
    request: {
      ...request,
      Names: [...project.names.values()].flat(),
      Services: request.Services.map((one) => ({
        ...one,
        Built: tags.has(canonicalTag(textAt(one.Spec, 'TaskTemplate', 'ContainerSpec', 'Image'))),
        Variables: variablesOf(project, one.Name, disk),
      })),
    },
    recipes,
    paths,
    classes,
    states,
    isInProject,
    notes: [...project.conflicts, ...all.map(text)],
    foldedNotes: [...project.conflicts.map((one) => ({ text: one })), ...foldedNotes],
    pathNotes,
  };
}

function variablesOf(
  project: ComposeProject,
  service: string,
  disk: ProjectDisk,
): ServiceVariables {
  const { reads, files, missingFiles, dotenvFiles } = project.variableUses(service);
  const digestOf = (value: string | undefined): string =>
    value === undefined ? '' : disk.sha256(new TextEncoder().encode(value)).slice(0, digestLength);
  // A line such as `A=${A:-1}` reads its own name while that is still unset.
  const setLast = [
    ...reads.filter(({ isHidden }) => isHidden !== true),
    ...reads.filter(({ value }) => value !== undefined),
  ];
  return {
    Digests: Object.fromEntries(setLast.map(({ name, value }) => [name, digestOf(value)])),
    Unset: reads
      .filter(({ value, fallback }) => value === undefined || Boolean(fallback))
      .map(({ name, key, fallback, isHidden, isBare }) => ({
        Name: name,
        Key: isHidden === true ? '' : key,
        Default: digestOf(fallback),
        Bare: isBare,
      })),
    Files: files,
    MissingFiles: missingFiles,
    DotenvFiles: dotenvFiles,
  };
}

/** A finding without the name of its service, network or volume, and without positions in lists. */
function topicOf({ kind, path: [section, , ...keys], message }: KeyFinding): string {
  return JSON.stringify([kind, message, section, keys.filter((key) => typeof key === 'string')]);
}

function repeatsText(repeats: readonly KeyFinding[]): string {
  const owners = new Set(repeats.map(({ path }) => String(path[1])));
  return repeats.length === 0 ? '' : ` (and ${repeats.length} more in ${shortList([...owners])})`;
}

function keyText(path: KeyFinding['path']): string {
  return path
    .map((key) => (typeof key === 'number' ? `[${key}]` : `.${key}`))
    .join('')
    .slice(1);
}

function readFile(disk: ProjectDisk, path: string): Uint8Array | { readonly error: string } {
  try {
    const status = disk.status(disk.realPath(path) ?? path);
    if (status === undefined || status.kind === 'link') return { error: `${path} does not exist` };
    if (status.kind !== 'file') return { error: `${path} is not a file` };
    if (status.size > maxFileBytes)
      return { error: `${path} is larger than ${humanBytes(maxFileBytes)}` };
    return disk.read(path);
  } catch (error) {
    if (isShoalError(error)) return { error: error.message };
    throw error;
  }
}

/** The plan's line about a path of the project. */
export function pathText({ path, pathClass, reason, volume, tree, large }: ProjectPath): string {
  const size =
    tree &&
    `${tree.files} ${tree.files === 1 ? 'file' : 'files'}, ${humanBytes(tree.archive.length)}`;
  if (pathClass === 'config')
    return `${path} is configuration, because ${reason}: ${volume ? 'a writable' : 'a read-only'} copy of ${size}`;
  const content = large ? 'its files' : size;
  return `${path} is data, because ${reason}: the volume ${volume}${content ? `, filled once with ${content}` : ''}`;
}

/** What the user must agree to before a path is shipped. */
export function pathQuestions({ path, pathClass, isGuess, volume }: ProjectPath): PlanQuestion[] {
  if (pathClass === 'data')
    return [
      planQuestion(
        `upload/${path}`,
        `${path} will be uploaded into ${volume}, once. Stop whatever writes to it first. To start empty, set x-shoal.mounts in the service to { ${path}: empty }.`,
      ),
    ];
  return isGuess === true
    ? [
        planQuestion(
          `config/${path}`,
          `${path} will be shipped as configuration with every release. If it is data, set x-shoal.mounts in the service to { ${path}: data }.`,
        ),
      ]
    : [];
}
