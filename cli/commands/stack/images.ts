import { canonicalTag } from '../../../common/pure/image-reference.ts';
import { missingImageIn } from '../../../common/pure/older-texts.ts';
import type { DeployRequest, PlanNote, StackPlan } from '../../../proto/http/stacks.ts';
import type { Recipe } from '../../compose/build/recipes.ts';
import { printable } from '../../render/text.ts';
import { buildImages, type BuildParts, type BuiltImage } from '../image/build/build-images.ts';
import { findCopy, findOwnImage, portableId } from '../image/build/engine.ts';
import { pushImage, uploadImage } from '../image/build/push-image.ts';
import { CliError, type DaemonApi, DaemonError } from '../context.ts';
import { callRoute } from '../shoal-api.ts';

/** A built image that the cluster lacks under this tag. */
interface NewImage extends Omit<BuiltImage, 'tags'> {
  readonly tag: string;
}

/** The images of one deploy: builds them before the plan, and pushes the new ones after it. */
export class ProjectImages implements Disposable {
  readonly #parts: Omit<BuildParts, 'local'>;
  #local: Promise<(DaemonApi & Disposable) | undefined> | undefined;
  #opened: Disposable | undefined;
  readonly #fresh: NewImage[] = [];

  constructor(parts: Omit<BuildParts, 'local'>) {
    this.#parts = parts;
  }

  /** Builds the images, and returns those that are to be pushed. */
  async build(
    recipes: readonly Recipe[],
    signal: AbortSignal,
  ): Promise<DeployRequest['PendingImages']> {
    if (recipes.length === 0) return [];
    const { context } = this.#parts;
    const local = await this.#engine(signal);
    const built = await buildImages({ ...this.#parts, local }, recipes, signal);
    const pushed = await callRoute(context, 'GET /shoal/images', {}, signal);
    const pending: { Tag: string; ID: string }[] = [];
    for (const { tags, engine, image } of built) {
      for (const tag of tags) {
        const current = pushed.find(({ Tag, Current }) => Current && Tag === canonicalTag(tag));
        const isHeld = current?.Nodes.some(({ Down }) => !Down) === true;
        if (isHeld && current.ID === image.id) continue;
        // This is also the first request that an operator's token is refused.
        const lookup = this.#asAdmin(tag, findCopy(context.api, current?.ID ?? image.id, signal));
        const held = await lookup.catch(() => undefined);
        if (isHeld && held?.content === image.content) continue;
        if (isHeld && !held && (await portableId(engine, image, signal)) === current.ID) continue;
        await lookup;
        this.#fresh.push({ tag, engine, image });
        pending.push({ Tag: tag, ID: image.id });
      }
    }
    return pending;
  }

  /** A node that does not get its copy now fetches it when a task needs it. */
  async push(signal: AbortSignal): Promise<void> {
    const { context } = this.#parts;
    const report = (line: string): void => context.err(`  ${line}\n`);
    for (const one of this.#fresh) {
      context.err(`pushing ${printable(one.tag)}\n`);
      const Image = await uploadImage(context, one, report, signal);
      const { failures } = await pushImage(context, { Image, As: one.tag }, () => {}, signal);
      for (const line of failures) report(`warning: ${line}`);
    }
  }

  /** Adds the remedy to the plan's notes about images that only the client's engine has. */
  async withHints(plan: StackPlan, signal: AbortSignal): Promise<StackPlan> {
    const hinted = async (note: PlanNote): Promise<PlanNote> => {
      const image = note.MissingImage ?? missingImageIn(note.Message);
      if (!image) return note;
      const local = await this.#engine(signal);
      if (!(local && (await findOwnImage(local, image, signal)))) return note;
      const Message = `${note.Message}, but this machine's engine has it: run "shoal push ${image}"`;
      return { ...note, Message };
    };
    const Errors = await Promise.all(plan.Errors.map(hinted));
    return { ...plan, Errors, Warnings: await Promise.all(plan.Warnings.map(hinted)) };
  }

  [Symbol.dispose](): void {
    this.#opened?.[Symbol.dispose]();
  }

  async #engine(signal: AbortSignal): Promise<DaemonApi | undefined> {
    const engine = await (this.#local ??= this.#parts.docker.openEngine(signal));
    this.#opened = engine;
    return engine;
  }

  async #asAdmin<Result>(tag: string, request: Promise<Result>): Promise<Result> {
    try {
      return await request;
    } catch (error) {
      if (!(error instanceof DaemonError && error.status === 403)) throw error;
      throw new CliError(
        `the image ${printable(tag)} is new, and pushing it needs the admin role. Use an admin's token, or name an image of a registry in place of "build"\nnothing was changed`,
      );
    }
  }
}
