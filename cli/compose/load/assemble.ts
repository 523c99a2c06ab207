// Reads a project's files into one tree: interpolation, `include`, `extends` and merging.
import { dirname } from 'node:path/posix';

import { withContext, withVariables } from './complete.ts';
import { interpolateTree, type Variables } from './interpolate.ts';
import { mergeTrees, settled } from './merge.ts';
import { resolvePath } from './posix-path.ts';
import { project } from './project-keys.ts';
import { service } from './service-keys.ts';
import { readTree, type Shape } from './shape.ts';
import { type FileReference, references, type Sources } from './sources.ts';
import { suggestion } from './suggestion.ts';
import {
  entriesOf,
  isMapping,
  itemsOf,
  mapChildren,
  sizeOf,
  textAt,
  type Tree,
  treeAt,
  withEntry,
} from './tree.ts';

/** Files that include each other several times over multiply the work, even without a cycle. */
const includesMax = 256;
const extendsDepthMax = 32;

/** What a file is read with. An included project has its own. */
interface Scope {
  readonly directory: string;
  readonly variables: Variables;
  /** The files whose `include` led here. */
  readonly includers: readonly string[];
}

/** The services among which `extends` looks for a name. */
interface Siblings {
  readonly file: string;
  readonly names: () => Iterable<string>;
  readonly get: (name: string) => Tree | undefined;
}

export class Assembly {
  readonly relativeSources: Set<string> = new Set();
  /** The variables that secrets and configs of included projects name. */
  readonly includedVariables: Map<string, string> = new Map();
  /** False if a file could not be read, so that what seems missing may be in it. */
  isWhole = true;
  readonly #sources: Sources;
  #includes = 0;

  constructor(sources: Sources) {
    this.#sources = sources;
  }

  /** Merges `files` in their order. */
  read(files: readonly FileReference[], scope: Scope): Tree | undefined {
    let merged: Tree | undefined;
    for (const file of files) {
      for (const document of this.#documents(file)) {
        const own = this.#readTree(document, project, scope);
        const inner = { ...scope, includers: [...scope.includers, file.path] };
        let included: Tree | undefined;
        for (const entry of itemsOf(treeAt(own, 'include'))) {
          const part = this.#include(entry, inner);
          // Of two includes, the earlier one wins.
          if (part !== undefined)
            included = included === undefined ? part : this.#merge(part, included, project);
        }
        const whole = this.#merge(included, withEntry(own, 'include', undefined), project);
        merged = this.#merge(merged, this.#withExtended(whole, file.path, scope), project);
      }
    }
    return merged;
  }

  /** A merge costs less than reading does, and a chain of them handles the same values again. */
  #merge(earlier: Tree | undefined, later: Tree, shape: Shape): Tree {
    if (earlier !== undefined)
      this.#sources.problems.count('merge', later.origin, (sizeOf(earlier) + sizeOf(later)) / 2);
    return mergeTrees(earlier, later, shape);
  }

  #documents(file: FileReference): readonly Tree[] {
    const { problems } = this.#sources;
    const all = this.#sources.documents(file);
    problems.count('copy', file.origin, all?.length ?? 0);
    const documents = all?.filter(({ value }) => value !== null);
    for (const { value, origin } of documents ?? [])
      if (!isMapping(value))
        problems.error(origin, 'a Compose file must be a mapping, with keys such as "services"');
    const valid = documents?.filter(({ value }) => isMapping(value));
    if (valid === undefined || valid.length !== documents?.length) this.isWhole = false;
    return valid ?? [];
  }

  #readTree(tree: Tree, shape: Shape, { directory, variables }: Scope): Tree {
    const { problems, host } = this.#sources;
    const { relativeSources } = this;
    const reading = { problems, directory, relativeSources, home: host.variable('HOME') };
    problems.count('copy', tree.origin, sizeOf(tree));
    return readTree(interpolateTree(tree, { variables, problems }), shape, reading);
  }

  #include(entry: Tree, outer: Scope): Tree | undefined {
    const files = references(treeAt(entry, 'path'));
    const [first] = files;
    this.#includes += 1;
    if (first === undefined) return this.#giveUp(entry, 'it needs the key "path"');
    if (files.some(({ path }) => outer.includers.includes(path)))
      return this.#giveUp(entry, 'the files include each other in a cycle');
    if (this.#includes > includesMax)
      return this.#giveUp(entry, `the project has more than ${includesMax} includes`);
    const directory = textAt(entry, 'project_directory') ?? dirname(first.path);
    const named = references(treeAt(entry, 'env_file'));
    const usual = [{ path: resolvePath(directory, '.env') }].filter(({ path }) =>
      this.#sources.host.isFile(path),
    );
    const values = this.#sources.variables(named.length > 0 ? named : usual, outer.variables);
    const variables: Variables = (name) => outer.variables(name) ?? values.get(name);
    const tree = this.read(files, { ...outer, directory, variables });
    return tree && this.#exported(settled(tree), { directory, variables });
  }

  /** The services and resources of an included project, with what depends on its variables and directory. */
  #exported(tree: Tree, { directory, variables }: Omit<Scope, 'includers'>): Tree {
    for (const section of ['secrets', 'configs']) {
      for (const file of entriesOf(treeAt(tree, section)).values()) {
        const name = textAt(file, 'environment') ?? '';
        const value = variables(name);
        if (value !== undefined) this.includedVariables.set(name, value);
      }
    }
    for (const { origin } of entriesOf(treeAt(tree, 'x-shoal')).values())
      if (origin.isAnchor !== true)
        this.#sources.problems.warn(origin, 'ignored in an included file: set it in the main one');
    const services = mapServices(tree, (one) =>
      withContext(withVariables(one, variables), directory),
    );
    const sections = [...entriesOf(services)].filter(([key]) => !/^(?:name$|x-)/.test(key));
    return { ...tree, value: new Map(sections) };
  }

  #withExtended(tree: Tree, file: string, scope: Scope): Tree {
    const services = entriesOf(treeAt(tree, 'services'));
    const siblings = {
      file,
      names: () => services.keys(),
      get: (name: string) => services.get(name),
    };
    return mapServices(tree, (one, name) =>
      this.#extend(one, { siblings, scope, chain: [`${file} ${name}`] }),
    );
  }

  #extend(
    tree: Tree,
    { siblings, scope, chain }: { siblings: Siblings; scope: Scope; chain: readonly string[] },
  ): Tree {
    const reference = treeAt(tree, 'extends');
    if (reference?.value === undefined) return tree;
    const own = withEntry(tree, 'extends', undefined);
    const wanted = treeAt(reference, 'service');
    if (wanted === undefined) return this.#giveUp(reference, 'it needs the key "service"') ?? own;
    const [file] = references(treeAt(reference, 'file'));
    const others = file === undefined ? siblings : this.#servicesOf(file, scope);
    const name = textAt(wanted);
    if (others === undefined || name === undefined) return own;
    const link = `${others.file} ${name}`;
    if (chain.includes(link))
      return this.#giveUp(reference, 'the services extend each other in a cycle') ?? own;
    if (chain.length > extendsDepthMax)
      return (
        this.#giveUp(reference, `more than ${extendsDepthMax} services extend each other`) ?? own
      );
    const base = others.get(name);
    if (base === undefined) {
      const message = `there is no service "${wanted.origin.written}"${suggestion(name, others.names())}`;
      return this.#giveUp(wanted, message) ?? own;
    }
    const extended = this.#extend(base, { siblings: others, scope, chain: [...chain, link] });
    return this.#merge(settled(extended), own, service);
  }

  /** The services of a file that `extends` names. Only those that are asked for are checked. */
  #servicesOf(file: FileReference, scope: Scope): Siblings | undefined {
    const documents = this.#documents(file);
    if (documents.length === 0 && !this.isWhole) return undefined;
    const inner = { ...scope, directory: dirname(file.path) };
    const all = documents.map((document) => entriesOf(treeAt(document, 'services')));
    const get = (name: string): Tree | undefined => {
      let merged: Tree | undefined;
      for (const part of all.flatMap((services) => services.get(name) ?? []))
        merged = this.#merge(merged, this.#readTree(part, service, inner), service);
      return merged;
    };
    return { file: file.path, names: () => all.flatMap((services) => [...services.keys()]), get };
  }

  #giveUp({ origin }: Tree, message: string): undefined {
    this.#sources.problems.error(origin, message);
    this.isWhole = false;
    return undefined;
  }
}

function mapServices(tree: Tree, change: (service: Tree, name: string) => Tree): Tree {
  return mapChildren(tree, (child, key) =>
    key === 'services' ? mapChildren(child, change) : child,
  );
}
