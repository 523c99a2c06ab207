import { canonicalTag, digestOf } from '../../../common/pure/images/image-reference.ts';
import type { ListedImage } from '../../../proto/http/images.ts';
import type { DeployRequest, StackPlan } from '../../../proto/http/stacks.ts';
import { basesOf, outsideImages, type Recipe, withBases } from '../../compose/build/recipes.ts';
import { imageOf } from '../../compose/translate/service.ts';
import { at, textAt } from '../../render/json-fields.ts';
import { printable } from '../../render/text.ts';
import { BaseImages } from '../images/build/base-images.ts';
import { buildImages, type BuildParts, type BuiltImage } from '../images/build/build-images.ts';
import { buildKeys, cloneAdvice, readInputs } from '../images/build/build-inputs.ts';
import { type BuildSite, chooseSite, withPlatforms } from '../images/build/build-site.ts';
import { ImageSender, type Push } from '../images/build/image-sender.ts';
import { decideBuilds, type Decision, decisionLines } from '../images/build/reuse.ts';
import { StackBuilds } from '../images/build/stack-builds.ts';
import { CliError, type DaemonApi, printDetail } from '../context.ts';
import { Lanes } from '../../../common/run/lanes.ts';

const parallelPushes = 4;
const parallelRecords = 8;

interface ImageParts extends Omit<BuildParts, 'site' | 'bases'> {
  readonly stack: string;
  /** Which images are built: those whose inputs have changed, all, those that the cluster lacks, or none. */
  readonly mode: 'changed' | 'all' | 'missing' | 'none';
  /** For `missing`: true for an image that counts as missing, unless it is from these files. */
  readonly isWithdrawn?: (image: ListedImage) => boolean;
  /** The command's flag for `all`, if that is not `--build`. */
  readonly forceFlag?: string;
}

/** What one tag is to mean. With neither an id nor an image, it has yet to be built. */
interface Target {
  readonly tag: string;
  decision: Decision;
  /** The id of an image that the cluster has. */
  id: string | undefined;
  /** An image to push. */
  built?: BuiltImage;
}

interface Setup {
  readonly recipes: readonly Recipe[];
  readonly site: BuildSite | undefined;
  readonly bases: BaseImages;
}

/** The images of one deploy: builds those that the cluster lacks and sends their layers before the plan, and moves their tags after it. */
export class ProjectImages implements AsyncDisposable {
  readonly #parts: ImageParts;
  readonly #builds: StackBuilds;
  readonly #sender: ImageSender;
  /** Aborts once the node that has built may remove the results. */
  readonly #pushed = new AbortController();
  #local: Promise<(DaemonApi & Disposable) | undefined> | undefined;
  #opened: Disposable | undefined;
  #setup: Setup | undefined;
  #current = new Map<string, ListedImage>();
  #targets: readonly Target[] = [];
  /** The deploy has gone on before the lookups of its base images ended. */
  #usesGuess = false;
  /** The canonical tags whose files are those of an image that a rollback has replaced. */
  readonly withdrawn: Set<string> = new Set();

  constructor(parts: ImageParts) {
    this.#parts = parts;
    this.#builds = new StackBuilds(parts.context, parts.stack);
    this.#sender = new ImageSender(parts);
  }

  /**
   * Finds out what must be built, and says so. It changes nothing.
   * @param plan lets it guess the base images, so that only `build` makes the decision final. If nothing is to be built, it runs beside their lookups.
   *   A plan that changes only other things than images does not wait for them, and leaves a newer base to the next deploy.
   * @param pulls the user has asked for the newest images, so the lookups are always awaited
   * @returns the result of `plan`, if that has run on a right guess
   * @throws CliError if the caller cannot build what is due
   */
  async decide(
    given: readonly Recipe[],
    signal: AbortSignal,
    plan?: (signal: AbortSignal) => Promise<StackPlan>,
    pulls = false,
  ): Promise<StackPlan | undefined> {
    if (given.length === 0) return undefined;
    this.#usesGuess = false;
    const { mode, forceFlag = '--build' } = this.#parts;
    this.#current = await this.#builds.current(signal);
    if (mode === 'none') {
      this.#checkUnbuilt(given);
      return undefined;
    }
    const setup = (this.#setup ??= await this.#setUp(given, signal));
    if (plan && mode !== 'missing') this.#guessBases(setup, signal);
    const all = await decideBuilds(
      { ...this.#parts, ...setup, builds: this.#builds },
      mode === 'all',
      signal,
    );

    for (const tag of all.flatMap(({ lost }) => lost)) this.#current.delete(canonicalTag(tag));
    const decisions = mode === 'missing' ? all.filter((one) => !this.#keeps(one)) : all;

    this.#targets = decisions.flatMap((decision) =>
      decision.recipe.tags.map((tag, index) => ({ tag, decision, id: decision.ids?.[index] })),
    );
    let planned: Promise<StackPlan> | undefined;
    const work = async (stop: AbortSignal): Promise<boolean> => {
      // The caller gets a failure of the plan after the lines and the checks below.
      planned = plan?.(AbortSignal.any([signal, stop]));
      const result = await planned?.catch(() => undefined);
      const keepsImages = this.#targets.every(
        ({ tag, id, decision }) => id === this.#held(tag)?.ID && !decision.recipe.build.pull,
      );
      this.#usesGuess = keepsImages && !pulls && result?.Unchanged === false;
      return this.#usesGuess;
    };
    if (all.every(({ ids }) => ids) && !(await setup.bases.confirm(work)))
      return await this.decide(given, signal);
    if (mode !== 'all')
      for (const line of decisionLines(decisions, forceFlag))
        printDetail(this.#parts.context, line);
    if (setup.site === undefined && this.#due().length > 0)
      throw new CliError(
        'this machine has no Docker Engine that responds, and building on a node needs the admin role. Start Docker here, or set DOCKER_HOST to an engine\nnothing was changed',
      );
    return await planned;
  }

  /** True if a build is due and the caller is no admin, whose plan is then worth checking first. */
  async mayBuildInVain(signal: AbortSignal): Promise<boolean> {
    return this.#due().length > 0 && !(await this.#builds.isAdmin(signal));
  }

  async build(signal: AbortSignal): Promise<void> {
    const work = (stop: AbortSignal): Promise<void> => this.#build(AbortSignal.any([signal, stop]));
    if (this.#setup === undefined || (await this.#setup.bases.confirm(work))) return;
    signal.throwIfAborted();
    this.#say(['the lookup of a base image has a new result: starting again']);
    await this.decide(this.#setup.recipes, signal);
    await this.#build(signal);
  }

  /** A registry may need seconds, so builds start before its response. */
  #guessBases({ recipes, site, bases }: Setup, signal: AbortSignal): void {
    if (site === undefined) return;
    for (const recipe of recipes)
      for (const image of outsideImages(recipe, recipes))
        bases.guess(image, recipe.build.pull === true, this.#parts.docker, signal);
  }

  async #build(signal: AbortSignal): Promise<void> {
    const setup = this.#setup;
    const due = this.#due();
    if (setup?.site === undefined || due.length === 0) return;
    const parts = { ...this.#parts, ...setup, site: setup.site };
    const needed = withBases(due, setup.recipes);
    for (const { service } of needed.filter((one) => !due.includes(one)))
      this.#say([
        printable(`${service} is built only as the base of another image, and not pushed`),
      ]);
    const isAdmin = await this.#builds.isAdmin(signal);
    const onBuilt = (built: BuiltImage): void => {
      const [{ tag } = {}] = due.includes(built.recipe) ? this.#targetsOf(built.recipe) : [];
      if (tag === undefined) return;
      const push = { ...built, stack: this.#parts.stack, tag, isAdmin };
      this.#sender.prepare(push, this.#held(tag)?.ID, this.#pushed.signal);
    };
    using building = this.#sender.expect();
    const all = await buildImages(
      { ...parts, onBuilt },
      needed,
      AbortSignal.any([signal, this.#pushed.signal]),
    );
    building[Symbol.dispose]();
    using _ = this.#sender.show();
    for (const built of all.filter(({ recipe }) => due.includes(recipe))) {
      const note = `cannot skip later builds of ${built.recipe.service}: a base image has ONBUILD steps`;
      if (built.hasUnknownSteps) this.#say([printable(note)]);
      const after = await readInputs(parts, built.recipe, signal);
      if (after.unknown === undefined) this.#say([cloneAdvice(parts, built.recipe) ?? []].flat());
      for (const target of this.#targetsOf(built.recipe)) {
        // If files have changed during the build, no key describes the image.
        if (built.hasUnknownSteps || after.hashes.at(-1) !== target.decision.inputs.hashes.at(-1))
          target.decision = { ...target.decision, inputs: { hashes: [] } };
        target.id = await this.#idOfEqual(target.tag, built, signal);
        if (target.id === undefined) target.built = built;
      }
    }
  }

  /** The request for a plan, with the images that will change and their platforms. */
  withPending(request: DeployRequest): DeployRequest {
    const pending = this.#targets.filter(({ tag, id }) => !id || id !== this.#held(tag)?.ID);
    const Services = request.Services.map((service) => {
      const task = at(service.Spec, 'TaskTemplate') as object;
      const target = pending.find(({ tag }) => tag === textAt(task, 'ContainerSpec', 'Image'));
      const platform = target?.built?.image.platform ?? target?.decision.recipe.platform;
      if (platform === undefined) return service;
      const [OS, Architecture] = platform.split('/');
      const Placement = { ...(at(task, 'Placement') as object), Platforms: [{ OS, Architecture }] };
      return { ...service, Spec: { ...service.Spec, TaskTemplate: { ...task, Placement } } };
    });
    const PendingImages = pending.map(({ tag, id, built }) => ({
      Tag: tag,
      ID: id ?? built?.image.id,
      Database: built?.image.database || undefined,
    }));
    return { ...request, Services, PendingImages };
  }

  /** Makes each tag mean its image, and records the keys of the builds. */
  async push(signal: AbortSignal): Promise<void> {
    if (this.#targets.length > 0) await this.#pushAll(signal);
    const lanes = new Lanes(parallelRecords);
    const record = async ({ tag, decision, id }: Target): Promise<void> => {
      if (id === undefined) return;
      const isNew = decision.ids === undefined;
      const body = { Tag: tag, ID: id, Key: isNew ? this.#keyOf(decision) : undefined };
      // Records that change the store could conflict, so they share a lane.
      const lane = isNew || id !== this.#held(tag)?.ID ? '' : tag;
      await lanes.run(lane, () => this.#builds.record(body, signal), signal);
    };
    await Promise.all(this.#targets.map(record));
    this.#pushed.abort();
    await this.#sender[Symbol.asyncDispose]();
  }

  /** What each tag is to mean, once `push` has ended. */
  pushed(): DeployRequest['BuiltImages'] {
    return this.#targets.flatMap(({ tag, id }) => (id ? { Tag: tag, ID: id } : []));
  }

  /** Pushes the built images side by side, and prints their results in order. */
  async #pushAll(given: AbortSignal): Promise<void> {
    const { context, stack } = this.#parts;
    const failed = new AbortController();
    const signal = AbortSignal.any([given, failed.signal]);
    const isAdmin = await this.#builds.isAdmin(signal);
    const lanes = new Lanes(parallelPushes);
    const warnings: string[] = [];
    const runs = this.#targets.flatMap((target) => {
      const { tag, built } = target;
      if (built === undefined) return [];
      const lines: string[] = [];
      // The nodes have got an image with its first tag.
      const copies = this.#targets.find((one) => one.built === built) === target ? 0 : 1;
      const push: Push = {
        ...built,
        stack,
        tag,
        copies,
        isAdmin,
        report: (line) => lines.push(line),
      };
      const run = async (): Promise<void> => {
        const { pinned, failures } = await this.#sender.push(push, signal);
        // Such a node fetches the image when a task needs it.
        warnings.push(...failures.map((line) => `Warning: ${line}`));
        target.id = digestOf(pinned);
      };
      return { tag, lines, done: lanes.run(built.image.id, run, signal) };
    });
    const settled = Promise.allSettled(runs.map(({ done }) => done));
    try {
      for (const { tag, lines, done } of runs) {
        printDetail(context, `pushing ${printable(tag)}`);
        const shown = this.#sender.show();
        await done.finally(() => {
          shown[Symbol.dispose]();
          for (const line of lines) printDetail(context, `  ${line}`);
          this.#say(warnings.splice(0));
        });
      }
    } catch (error) {
      failed.abort();
      const moved = (await settled).flatMap(({ status }, at) =>
        status === 'fulfilled' ? (runs[at]?.tag ?? []) : [],
      );
      if (moved.length > 0)
        this.#say([
          printable(
            `! only some images were pushed (${moved.join(', ')}), and no service was changed: repeat the command`,
          ),
        ]);
      throw error;
    }
  }

  /** The client's own engine, if it has one. */
  async engine(signal: AbortSignal): Promise<DaemonApi | undefined> {
    const engine = await (this.#local ??= this.#parts.docker.openEngine(signal));
    this.#opened = engine;
    return engine;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#pushed.abort();
    await this.#sender[Symbol.asyncDispose]();
    if (this.#usesGuess && (await this.#setup?.bases.wasMisguessed()))
      this.#say(['a base image may have a new version, which the next deploy builds on']);
    this.#opened?.[Symbol.dispose]();
  }

  async #setUp(given: readonly Recipe[], signal: AbortSignal): Promise<Setup> {
    const { context, docker } = this.#parts;
    const recipes = await withPlatforms({ context, builds: this.#builds }, given, signal);
    const local = await this.engine(signal);
    const site = await chooseSite({ api: context.api, local }, recipes, signal);
    // The manager gets the client's logins only if it builds.
    const login = site ? docker.login : (): Promise<undefined> => Promise.resolve(undefined);
    const engines = { engine: site?.engine ?? context.api, asker: local ?? context.api };
    return { recipes, site, bases: new BaseImages({ ...engines, login }) };
  }

  /** A tag that the project names may be in a registry, but one that Shoal has named is not. */
  #checkUnbuilt(recipes: readonly Recipe[]): void {
    const { stack, locate } = this.#parts;
    for (const { service, tags, users } of recipes) {
      const unnamed = new Set(users.map(({ Name }) => imageOf(stack, Name, undefined)));
      const lost = tags.find(
        (tag) => !this.#held(tag) && (unnamed.has(tag) || this.#current.has(canonicalTag(tag))),
      );
      const text = `${locate(service)}${service}.build: no node that is up has the image ${lost}: leave out --no-build`;
      if (lost !== undefined) throw new CliError(`${printable(text)}\nnothing was changed`);
      const source = tags.some((tag) => this.#held(tag))
        ? 'that was pushed last'
        : 'from its registry';
      this.#say([
        printable(`not building ${service}: it runs the image ${source}, whatever these files say`),
      ]);
    }
  }

  /** True if the cluster has some image for the recipe. Warns unless that is from these files. */
  #keeps({ recipe: { users, tags, isAlwaysBuilt }, ids }: Decision): boolean {
    const held = tags.flatMap((tag) => this.#held(tag) ?? []);
    if (isAlwaysBuilt || held.length < tags.length) return false;
    const others = held.filter(({ ID }, index) => ID !== ids?.[index]);
    if (others.length === 0) {
      if (held.some((image) => this.#parts.isWithdrawn?.(image)))
        for (const tag of tags) this.withdrawn.add(canonicalTag(tag));
      return true;
    }
    const isWithdrawn = others.some((image) => this.#parts.isWithdrawn?.(image));
    const service = users.map(({ Name }) => Name).join(', ');
    const text = isWithdrawn
      ? `${service}: a rollback has replaced the image that was pushed last, so this uses your files`
      : `! ${service}: the cluster's image may not be from these files. To build them, pass --build`;
    this.#say([printable(text)]);
    return !isWithdrawn;
  }

  /** The id of the tag's current image, if the build has made the same one. */
  async #idOfEqual(
    tag: string,
    built: BuiltImage,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const held = this.#held(tag);
    // Only an admin's push lets a privileged service run the image.
    if (!held || (held.Confined === true && (await this.#builds.isAdmin(signal)))) return undefined;
    return (await this.#sender.isSame(built, held.ID, signal)) ? held.ID : undefined;
  }

  #keyOf({ recipe, inputs }: Decision): string | undefined {
    const bases = basesOf(recipe, this.#setup?.recipes ?? []);
    const ids = bases.map((base) => this.#targetsOf(base)[0]?.id ?? '');
    return ids.includes('') ? undefined : buildKeys(this.#parts.disk, inputs, ids).at(-1);
  }

  #due(): readonly Recipe[] {
    const due = this.#targets.filter(({ decision }) => decision.ids === undefined);
    return due.map(({ decision }) => decision.recipe);
  }

  #targetsOf(recipe: Recipe): readonly Target[] {
    return this.#targets.filter(({ decision }) => decision.recipe === recipe);
  }

  /** The tag's current image, if a node that is up has it. */
  #held(tag: string): ListedImage | undefined {
    const current = this.#current.get(canonicalTag(tag));
    return current?.Nodes.some(({ Down }) => !Down) === true ? current : undefined;
  }

  #say(lines: readonly string[]): void {
    for (const line of lines) this.#parts.context.err(`${line}\n`);
  }
}
