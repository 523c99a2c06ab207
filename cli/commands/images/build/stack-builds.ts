import type {
  BuildPlatform,
  BuildQuery,
  BuildRecord,
  BuildUser,
  FoundBuild,
} from '../../../../proto/http/builds.ts';
import type { ListedImage } from '../../../../proto/http/images.ts';
import type { CommandContext } from '../../context.ts';
import { callRoute } from '../../shoal-api.ts';

/** What the cluster knows about the builds of one stack. */
export class StackBuilds {
  readonly #context: CommandContext;
  readonly #name: string;
  #isAdmin: boolean | undefined;

  constructor(context: CommandContext, stack: string) {
    this.#context = context;
    this.#name = stack;
  }

  /** Only an admin pushes through the manager's engine, and for other stacks too. */
  async isAdmin(signal: AbortSignal): Promise<boolean> {
    this.#isAdmin ??=
      (await callRoute(this.#context, 'GET /shoal/whoami', {}, signal)).Role === 'admin';
    return this.#isAdmin;
  }

  async platform(Services: readonly BuildUser[], signal: AbortSignal): Promise<BuildPlatform> {
    const input = { name: this.#name, body: { Services } };
    return await callRoute(
      this.#context,
      'POST /shoal/stacks/:name/builds/platform',
      input,
      signal,
    );
  }

  async find(body: BuildQuery, signal: AbortSignal): Promise<FoundBuild> {
    const input = { name: this.#name, body };
    return await callRoute(this.#context, 'POST /shoal/stacks/:name/builds/find', input, signal);
  }

  async record(body: BuildRecord, signal: AbortSignal): Promise<void> {
    const input = { name: this.#name, body };
    await callRoute(this.#context, 'POST /shoal/stacks/:name/builds/record', input, signal);
  }

  /** The version that each pushed tag means if this stack builds it. */
  async current(signal: AbortSignal): Promise<Map<string, ListedImage>> {
    const query = { stack: this.#name };
    const all = await callRoute(this.#context, 'GET /shoal/images', { query }, signal);
    return new Map(all.filter((one) => one.Own ?? one.Current).map((one) => [one.Tag, one]));
  }
}
