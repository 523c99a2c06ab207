// Deploys and rolls back a guarded site while daemons, proxies and machines restart. Checks invariants G1 to G3 for each visit.
// A visitor who gets a page:
// G1: passes the old or the new guard of each kind.
// G2: passes an added guard, from one second after the release has started. A restart suspends this for 20 s, because a
//     node without its daemon applies the guards that it last had.
// G3: after the command, passes each guard that the release or its rollback was to leave.
import type { Random } from '../../../common/pure/random.ts';
import { routeLookup } from '../../../manager/specs/routes/access-guards.ts';
import { servedRoutes } from '../../../manager/specs/routes/routes.ts';
import { latestRelease } from '../../../manager/stacks/rules/stack.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { Visitor } from '../clients/visitor.ts';
import { SimApi } from '../compose/api.ts';
import { runShoal } from '../compose/shoal.ts';
import type { World } from '../world.ts';
import {
  addresses,
  admits,
  edited,
  everyVisitor,
  filesOf,
  guardsAt,
  kinds,
  paths,
  pick,
  requestOf,
  type Credentials,
  type Guards,
  type Project,
} from './project.ts';

/** How long a stored guard may take to reach every node that is up. */
const spreadMs = 1000;
/** A node whose daemon is down applies the guards that it last had. */
const recoveryMs = 20_000;

type ByPath = Record<string, Guards>;

export class GuardWalk {
  readonly #world: World;
  readonly #random: Random;
  readonly #api: SimApi;
  readonly #visitors: ReadonlyMap<string, Visitor>;
  #project: Project = { version: 1, site: {} };
  /** The project of each release that has succeeded, by its number. */
  readonly #good = new Map<number, Project>();
  #isDisturbed = false;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.fork('guards');
    this.#api = new SimApi(world);
    this.#visitors = new Map(addresses.map((one) => [one, new Visitor(world, one)]));
  }

  async run(steps: number): Promise<void> {
    await this.#shoal('deploy shop');
    this.#good.set(1, this.#project);
    for (let step = 0; step < steps; step += 1)
      await (this.#random.below(4) === 0 ? this.#rollBack() : this.#deploy());
    await this.#shoal('stack rm shop');
  }

  async #deploy(): Promise<void> {
    const project = edited(this.#random, this.#project);
    this.#project = project;
    await this.#watch('deploy shop --prune', project, (path) => guardsAt(project, path));
  }

  async #rollBack(): Promise<void> {
    const [number, project] = pick(this.#random, [...this.#good].slice(-3));
    const accepts = this.#random.below(2) === 0;
    const flags = ['web', 'admin'].flatMap((name) => (accepts ? ` --accept open/${name}` : []));
    const present = this.#stored();
    await this.#watch(`stack rollback shop ${number}${flags.join('')}`, project, (path) => ({
      ...guardsAt(project, path),
      ...(accepts ? {} : present[path]),
    }));
  }

  /** Runs a command that is to give each path the guards `wanted`, with visitors at every node. */
  async #watch(line: string, project: Project, wanted: (path: string) => Guards): Promise<void> {
    const world = this.#world;
    const before = this.#stored();
    const last = this.#release()?.number;
    const run = { isOver: false, startedMs: Infinity };
    const acting = Promise.all([this.#shoal(line), this.#disturb()])
      .then(async () => {
        while (this.#release()?.endedAtMs === 0) await world.sleep(500);
        await world.sleep(5000);
      })
      .finally(() => (run.isOver = true));
    for (; !run.isOver; await world.sleep(100)) {
      const nowMs = world.clock.nowMs();
      if (this.#isDisturbed) run.startedMs = Infinity;
      else if (this.#release()?.number !== last) run.startedMs = Math.min(run.startedMs, nowMs);
      const visitor = pick(this.#random, everyVisitor);
      const path = pick(this.#random, paths);
      if (!(await this.#getsIn(visitor, path))) continue;
      for (const kind of kinds) {
        const [old, next] = [before[path], wanted(path)].map((one) => admits(one, kind, visitor));
        if (!old && !next) this.#fail('G1', `neither the old nor the new ${kind}`, visitor, path);
        if (!before[path][kind] && !next && nowMs > run.startedMs + spreadMs)
          this.#fail('G2', `the added ${kind}`, visitor, path);
      }
    }
    await acting;
    const { number, failure } = this.#release();
    if (number === last) return;
    world.seen.add(`${line.split(' shop')[0]} ${failure ? 'failed' : 'succeeded'}`);
    if (!failure && line.startsWith('deploy')) this.#good.set(number, project);
    for (const path of paths) await this.#checkAtRest(path, before[path], wanted(path), !failure);
  }

  /** A login replaces another only once it works, so a failed release may leave either. */
  async #checkAtRest(path: string, old: Guards, next: Guards, isGood: boolean): Promise<void> {
    const moves = !isGood && old.login && next.login;
    const login = moves ? [...old.login, ...next.login] : undefined;
    const expected = Object.fromEntries(
      kinds.map((kind) => [
        kind,
        (kind === 'login' && login) || (next[kind] ?? (isGood ? undefined : old[kind])),
      ]),
    );
    for (const visitor of everyVisitor) {
      const refusing = kinds.find((kind) => !admits(expected, kind, visitor));
      if (refusing && (await this.#getsIn(visitor, path)))
        this.#fail('G3', `the ${refusing} that was to stay`, visitor, path);
    }
  }

  async #disturb(): Promise<void> {
    const world = this.#world;
    const node = pick(this.#random, world.nodes);
    const fault = this.#random.below(8);
    await world.sleep(this.#random.below(15_000));
    if (fault > 3) return;
    this.#isDisturbed = true;
    const target = fault === 0 ? (world.leader ?? node) : node;
    if (fault === 2) await target.proxy.kill();
    else if (fault === 3) world.losePower(target);
    else world.kill(target);
    await world.sleep(3000);
    if (target.isOn) world.ensureUp(target);
    else await world.restorePower(target);
    await world.sleep(recoveryMs);
    this.#isDisturbed = false;
  }

  async #getsIn(visitor: Credentials, path: string): Promise<boolean> {
    const { address } = pick(
      this.#random,
      this.#world.nodes.filter(({ isOn }) => isOn),
    );
    const visit = await this.#visitors
      .get(visitor.allow)
      .visit(address, 80, requestOf(visitor, path));
    const isIn = visit.kind === 'answered' && visit.text.includes('\r\n\r\nversion');
    this.#world.count(isIn ? 'visits admitted' : 'visits refused');
    return isIn;
  }

  #fail(invariant: string, guard: string, visitor: Credentials, path: string): void {
    this.#world.fail(invariant, `${JSON.stringify(visitor)} got ${path} past ${guard}`);
  }

  #shoal(line: string) {
    const session = { ...filesOf(this.#project), answer: () => true };
    return runShoal(this.#world, this.#api, line.split(' '), session);
  }

  #release() {
    return latestRelease(this.#world.manager?.view.row(Table.stacks, 'shop'));
  }

  #stored(): ByPath {
    const { view } = this.#world.manager;
    const routeAt = routeLookup(
      view.servicesWithRoutes().flatMap((row) => servedRoutes(view, row)),
    );
    return Object.fromEntries(
      paths.map((path) => {
        const {
          authSecretId = '',
          allow = [],
          forwardAuth,
        } = routeAt('shop.test', path)?.guards ?? {};
        const users = view.row(Table.secrets, authSecretId)?.content.data;
        const guards = {
          ...(users && { password: new TextDecoder().decode(users).match(/^\w+/gm) }),
          ...(allow.length > 0 && { allow }),
          ...(forwardAuth && { login: [forwardAuth.service.replace('shop_', '')] }),
        };
        return [path, guards];
      }),
    );
  }
}
