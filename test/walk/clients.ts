import type { Problem } from '../../proto/http/problems.ts';
import type { WalkCluster } from './cluster.ts';
import { Ledger, type Loss } from './ledger.ts';
import { checkedProblems } from './advice.ts';
import { aftermathMs, isExcused } from './excuses.ts';
import { has, hindersManagers, isOn } from './faults.ts';
import { nodesOf, servicesBehind } from './placement.ts';

export type Role = 'web' | 'db';

const insertMs = 2000;
const gapMs = 1.5 * insertMs;
/** An outage of a minute must be in `status`. The rest is the time that a manager gets to notice. */
const outageMs = 65_000;
/** The problem must show at some moment of this further time, because it ends a little before the outage. */
const lagMs = 10_000;
/** The problems that can stand for an outage, by the type of their subject. */
const outageKinds = {
  cluster: /^no-leader$/,
  node: /^node-(?:down|impaired|error|unreachable)$/,
  service: /^(?:service-(?:down|crashing)|route-failing|image-missing|job-undone)$/,
  volume: /^volume-(?:home-unavailable|vanished|needs-adoption|waiting)$/,
};

interface Watch {
  /** The user expects it to serve. */
  isExpected: boolean;
  servedAtMs: number;
  downSinceMs: number | undefined;
}

export interface ClientParts {
  readonly cluster: WalkCluster;
  readonly stack: string;
  readonly visitMs: number;
  /** Rows differ between the stacks, which may share a volume. */
  readonly nextRow: () => number;
  readonly lost: (loss: Loss) => void;
  /** What the user knows about the cause of an outage. */
  readonly explain: () => string;
}

/** The visitors of one stack's site, and the client of its database. They check invariant C6: an outage is in `status`. */
export class StackClients {
  readonly ledger: Ledger;
  /** When a visitor last found the site without its schema. */
  lackedSchemaAtMs = -Infinity;
  readonly #parts: ClientParts;
  readonly #watches: Record<Role, Watch> = {
    web: { isExpected: false, servedAtMs: -1, downSinceMs: undefined },
    db: { isExpected: false, servedAtMs: -1, downSinceMs: undefined },
  };
  /** The periods between two inserts in which the database failed or was slow. */
  readonly #gaps: { readonly fromMs: number; readonly toMs: number }[] = [];
  #isOver = false;

  constructor(parts: ClientParts) {
    this.#parts = parts;
    this.ledger = new Ledger(parts.cluster, parts.stack);
    this.#repeat(parts.visitMs, async () => this.#note('web', (await this.page()) !== undefined));
    this.#repeat(insertMs, () => this.#insert());
  }

  end(): void {
    this.#isOver = true;
  }

  isExpected(role: Role): boolean {
    return this.#watches[role].isExpected;
  }

  expect(role: Role, isExpected: boolean): void {
    const watch = this.#watches[role];
    if (watch.isExpected !== isExpected) watch.downSinceMs = undefined;
    watch.isExpected = isExpected;
  }

  forgetOutage(role: Role): void {
    this.#watches[role].downSinceMs = undefined;
  }

  hasServedSince(role: Role, sinceMs: number): boolean {
    return this.#watches[role].servedAtMs >= sinceMs;
  }

  /** True if the database served without a gap throughout that time. */
  hadDatabase(fromMs: number, toMs: number): boolean {
    const gaps = [...this.#gaps, { fromMs: this.#watches.db.servedAtMs + gapMs, toMs: Infinity }];
    return !gaps.some((gap) => gap.fromMs < toMs && gap.toMs > fromMs);
  }

  /** The site's page; undefined if it fails. */
  async page(): Promise<string | undefined> {
    const { cluster, stack } = this.#parts;
    const page = await cluster.visit(stack);
    if (page?.body === 'no schema') this.lackedSchemaAtMs = cluster.nowMs();
    if (page?.status !== 200) return undefined;
    this.#watches.web.downSinceMs = undefined;
    return page.body;
  }

  #repeat(pauseMs: number, act: () => Promise<void>): void {
    const { cluster } = this.#parts;
    cluster.spawn('a client', async () => {
      for (; !this.#isOver; await cluster.sleep(pauseMs)) await act();
    });
  }

  async #insert(): Promise<void> {
    const result = await this.ledger.insert(this.#parts.nextRow());
    if (typeof result === 'object') this.#parts.lost(result);
    await this.#note('db', result !== undefined);
  }

  async #note(role: Role, hasServed: boolean): Promise<void> {
    const { cluster, stack, explain } = this.#parts;
    const watch = this.#watches[role];
    const nowMs = cluster.nowMs();
    if (hasServed && role === 'db' && nowMs - watch.servedAtMs > gapMs)
      this.#gaps.push({ fromMs: watch.servedAtMs, toMs: nowMs });
    if (hasServed) watch.servedAtMs = nowMs;
    watch.downSinceMs = hasServed || !watch.isExpected ? undefined : (watch.downSinceMs ?? nowMs);
    if (watch.downSinceMs === undefined || nowMs - watch.downSinceMs < outageMs) return;
    const problems = await checkedProblems(cluster);
    const isDown = role === 'web' ? (await this.page()) === undefined : true;
    if (!isDown || watch.downSinceMs === undefined) return;
    const isEarly = nowMs - watch.downSinceMs < outageMs + lagMs;
    const isReported = await this.#isReported(role, problems ?? []);
    if (!isReported && isEarly) return;
    watch.downSinceMs = undefined;
    if (isReported) return cluster.reached('an outage was in status');
    const facts = { hasAnswer: !!problems, faults: cluster.faultsSince(nowMs - aftermathMs) };
    if (isExcused(cluster, 'C6', facts)) return;
    const listed = problems?.map(({ Kind, Subject }) => `${Kind} ${Subject.Name}`).join(', ');
    cluster.fail('C6', explain(), `${role} of ${stack} is down, and status lists [${listed}]`);
  }

  /** True if a problem of a fitting kind names the service, its database, or a volume or node of theirs. */
  async #isReported(role: Role, problems: readonly Problem[]): Promise<boolean> {
    const { cluster, stack } = this.#parts;
    const services = servicesBehind(stack, role);
    const names = [
      '',
      ...services,
      this.ledger.last?.volume,
      ...(await nodesOf(cluster, services)),
    ];
    if (role === 'web') names.push(`${stack}_migrate`);
    const faults = cluster.faultsSince(cluster.nowMs());
    // No task starts while the managers cannot write.
    names.push(...faults.filter(hindersManagers).flatMap(({ nodes }) => nodes));
    const isFull = (node: string, cause: string): boolean =>
      /disk.* full/.test(cause) && faults.some((one) => has(one, 'full') && isOn(one, [node]));
    return problems.some(
      ({ Kind, Cause, Subject: { Type, Name } }) =>
        (outageKinds[Type]?.test(Kind) || (Type === 'node' && isFull(Name, Cause))) &&
        (names.includes(Name) || (Type === 'volume' && Name.startsWith(`${stack}_`))),
    );
  }
}
