import {
  isShoalDevice,
  routedBridgePrefix,
  tunnelDevice,
} from '../../common/pure/net/data-plane.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { routeTablePath } from '../../common/pure/net/host-networks.ts';
import type { EndpointSet, NodeNetwork, Topology, Assignment } from '../../proto/gen/dispatcher.ts';
import {
  nodeEntries,
  serviceEntries,
  type IngressInfo,
  isolatedEntries,
} from '../dataplane/kernel/desired-entries.ts';
import { publishedKey, translatedPorts } from '../dataplane/kernel/frontend-entries.ts';
import {
  diffEntries,
  EntryLedger,
  type Change,
  type Collection,
} from '../dataplane/kernel/entries.ts';
import type { Link } from '../dataplane/kernel/ip-listing.ts';
import {
  bridgeLines,
  fdbLines,
  hairpinLines,
  linkLines,
  plannedSysctls,
  routeLines,
  sourceLines,
} from '../dataplane/kernel/ip-script.ts';
import { isStageChange } from '../dataplane/kernel/mesh-entries.ts';
import type { TableListing } from '../dataplane/kernel/nft-listing.ts';
import { emptyTableLines, layoutLines, nftLines } from '../dataplane/kernel/nft-script.ts';
import {
  needsKernelState,
  planKernelState,
  planPeers,
  sendsEncrypted,
  type NodePlan,
} from '../dataplane/kernel/node-plan.ts';
import { EngineRules, flushedRules, type EngineRulesParts } from './engine-rules.ts';
import type { HostFiles } from './host-files.ts';
import { removeKernelState } from './kernel-removal.ts';
import type { KernelTools } from './kernel-tools.ts';
import type { CountRepairs } from './metrics.ts';
import { bridgeNetfilterSetting } from './probe.ts';
import type { SuspectRules } from './rule-monitors.ts';
import { Serial } from './serial.ts';

/** The inputs from which the desired kernel network state is computed. */
export interface DesiredState {
  readonly topology: Topology | undefined;
  /** The endpoint sets, by service id. */
  readonly sets: ReadonlyMap<string, EndpointSet>;
  /** The networks of this node's bridges on the engine. */
  readonly bridged: readonly NodeNetwork[];
  /** The isolated tasks that may still run. No set lists one that the managers have given up. */
  readonly isolated?: readonly Assignment[] | undefined;
  readonly standbyLinks: NodePlan['standbyLinks'];
  /**
   * False while endpoint sets or bridges are not known yet, as just after a restart. No kernel
   * state is deleted until it is true.
   */
  readonly isComplete: boolean;
}

export interface KernelStateParts extends EngineRulesParts {
  readonly nodeId: string;
  readonly hostFiles?: HostFiles | undefined;
  readonly desired: () => DesiredState;
  readonly hasOtherGateway: IngressInfo['hasOtherGateway'];
  readonly countRepairs: CountRepairs;
  /** Called with the changes that were applied to the kernel. */
  readonly changed: (changes: readonly Change[], plan: NodePlan) => void;
  /** Called when `hasRoute` has changed: routes were written, or a `sync` has found them in the kernel. */
  readonly routesChanged?: (() => void) | undefined;
  /** Called after each `sync` and `update` with the plan that is now applied to the kernel. */
  readonly planned?: ((plan: NodePlan) => void) | undefined;
}

/** The ledger's owner key for kernel entries that belong to the node rather than to a service. */
const nodeOwner = '';
const isolatedOwner = ':isolated';

/** The engine turns this on when it starts. It affects the whole host, so the node only reports it. */
const forwardingSetting = 'net.ipv4.ip_forward';
const forwardingOff = `IP forwarding is off, so published ports and overlay networks do not work: run "sysctl -w ${forwardingSetting}=1" on the node, and correct any line in /etc/sysctl.conf or /etc/sysctl.d that turns it off`;

/**
 * Keeps the VXLAN device, routes, nftables table and firewall rules of one node. They exist only while
 * `needsKernelState` holds. Calls run one at a time, and throw a `ShoalError` when a command fails.
 * An update therefore waits for the periodic `sync`, which takes about half a second with 10,000 tasks.
 */
export class KernelState {
  readonly #parts: KernelStateParts;
  readonly #serial = new Serial();
  readonly #engineRules: EngineRules;
  /**
   * The applied plan. Undefined while the kernel's state is unknown: before the first `sync`, and
   * after a failure.
   */
  #plan: NodePlan | undefined;
  #lastPlan: NodePlan | undefined;
  #ledger = new EntryLedger();
  /** The destinations of the routes that are installed in the kernel. */
  #routes = new Set<string>();
  /**
   * The published ports that the proxy has bound. Until the proxy reports them, these are the ports
   * that an earlier daemon put in the nftables table.
   */
  #boundPorts: ReadonlySet<string> | undefined;
  /** True while the kernel is known to hold nothing of this node. */
  #isRemoved = false;
  #lacksForwarding = false;
  /** How many passes have begun. */
  #syncs = 0;

  constructor(parts: KernelStateParts) {
    this.#parts = parts;
    this.#engineRules = new EngineRules(parts);
  }

  /** The plan that is applied to the kernel; undefined while the kernel's state is unknown. */
  get plan(): NodePlan | undefined {
    return this.#plan;
  }

  /** The last plan that was written. Unlike `plan`, it outlasts a failure. */
  get lastPlan(): NodePlan | undefined {
    return this.#lastPlan;
  }

  get warnings(): readonly string[] {
    if (this.#isRemoved) return [];
    const flushed = this.#engineRules.areFlushed ? [flushedRules] : [];
    return this.#lacksForwarding ? [...flushed, forwardingOff] : flushed;
  }

  hasRoute(address: string): boolean {
    return this.#routes.has(address);
  }

  /** Looks up the desired value of a route or nftables element. */
  value(collection: Collection, key: string): string | undefined {
    return this.#ledger.value(collection, key);
  }

  /**
   * Sets the published ports that nftables may translate. @returns the ids of the services that
   * need an `update`
   */
  setBoundPorts(keys: ReadonlySet<string>): string[] {
    const changed = keys.symmetricDifference(this.#boundPorts ?? new Set());
    this.#boundPorts = keys;
    if (changed.size === 0) return [];
    return [...this.#parts.desired().sets.values()]
      .filter((set) =>
        translatedPorts(set).some((config) => changed.has(publishedKey(config) ?? '')),
      )
      .map(({ serviceId }) => serviceId);
  }

  /** A cheap check for what a firewall reload or a network manager removes. True when a `sync` is needed. */
  async hasLostRules(suspects: SuspectRules, signal: AbortSignal): Promise<boolean> {
    const { tools } = this.#parts;
    const plan = this.#plan;
    if (suspects === 'none' || plan === undefined || !needsKernelState(plan)) return false;
    if (suspects === 'iptables') return await this.#engineRules.areLost(signal);
    if (!(await tools.hasTable(signal))) return true;
    if (await this.#engineRules.areLost(signal)) return true;
    const rules = nodeEntries(plan).filter(({ collection }) => collection === 'reply_rule');
    return rules.length > 0 && diffEntries(await tools.replyRules(signal), rules).length > 0;
  }

  /** True when the node has a routed bridge, and no container is attached to any bridge of Shoal. Needs no engine. */
  async areBridgesEmpty(signal: AbortSignal): Promise<boolean> {
    if (this.#lastPlan === undefined) return false;
    const own = new Set(this.#lastPlan.networks.values().map(({ bridge }) => bridge));
    const links = await this.#parts.tools.links(signal);
    const isUsed = links.some(({ master }) => isShoalDevice(master));
    return !isUsed && links.some(({ name }) => own.has(name));
  }

  /** Reads the kernel's state and writes what differs. Callers that wait together share one pass. */
  async sync(signal: AbortSignal): Promise<void> {
    const syncs = this.#syncs;
    await this.#exclusive(
      async (plan) => (plan && this.#syncs > syncs ? plan : await this.#sync(plan, signal)),
      signal,
    );
  }

  /**
   * Runs a `sync` through `tools` on a copy of this object, for a dry run. Changes no state and
   * calls no callback.
   */
  async rehearse(tools: KernelTools, signal: AbortSignal): Promise<void> {
    const { nodeId, log, desired, hasOtherGateway, hostFiles } = this.#parts;
    const ignore = (): void => undefined;
    const parts = {
      nodeId,
      log,
      desired,
      hasOtherGateway,
      hostFiles,
      tools,
      countRepairs: ignore,
      changed: ignore,
    };
    const copy = new KernelState(parts);
    copy.#boundPorts = this.#boundPorts;
    await copy.sync(signal);
  }

  /** Writes what has changed for some services, and for new peers if there are any, without reading the kernel. */
  async update(
    serviceIds: readonly string[],
    signal: AbortSignal,
    hasNewPeers = false,
  ): Promise<void> {
    await this.#exclusive(async (before) => {
      if (before === undefined || (hasNewPeers && !needsKernelState(before)))
        return await this.#sync(before, signal);
      const { sets, topology, isolated } = this.#parts.desired();
      const plan = hasNewPeers ? { ...before, peers: planPeers(before.tunnel, topology) } : before;
      const ids = hasNewPeers ? [nodeOwner, ...sets.keys(), ...serviceIds] : serviceIds;
      const owners = ids.map((id) => {
        if (id === nodeOwner) return [id, nodeEntries(plan)] as const;
        const set = sets.get(id);
        return [id, set === undefined ? [] : serviceEntries(set, plan, this.#facts())] as const;
      });
      if (needsKernelState(plan)) owners.push([isolatedOwner, isolatedEntries(isolated)]);
      try {
        await this.#write(this.#ledger.replace(new Map(owners)), [], plan, signal);
        return plan;
      } catch (error) {
        if (!isShoalError(error) || signal.aborted) throw error;
        // The write failed because something else changed the kernel's state, so fall back to a
        // full sync.
        return await this.#sync(plan, signal);
      }
    }, signal);
  }

  /** Turns hairpin mode on for the ports of a network's bridge. */
  async enableHairpin(networkId: string, signal: AbortSignal): Promise<void> {
    if (this.#plan === undefined) return await this.sync(signal);
    const plan = this.#plan;
    const network = plan.networks.get(networkId);
    if (network === undefined) return;
    await this.#hairpin(plan, await this.#parts.tools.links(signal, network.bridge), signal);
  }

  async #exclusive(
    work: (plan: NodePlan | undefined) => Promise<NodePlan>,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#serial.run(async () => {
      try {
        this.#plan = await work(this.#plan);
        this.#lastPlan = this.#plan;
        this.#parts.planned?.(this.#plan);
      } catch (error) {
        this.#plan = undefined;
        throw error;
      }
    }, signal);
  }

  async #sync(previous: NodePlan | undefined, signal: AbortSignal): Promise<NodePlan> {
    const { nodeId, tools } = this.#parts;
    this.#syncs += 1;
    const links = await tools.links(signal);
    const desired = this.#parts.desired();
    const plan = planKernelState({ nodeId, ...desired, links });
    const table = needsKernelState(plan) ? await tools.table(signal) : undefined;
    this.#boundPorts ??= portsOf(table, plan);
    const facts = this.#facts();
    const ledger = new EntryLedger();
    const services = [...desired.sets].map(
      ([id, set]) => [id, serviceEntries(set, plan, facts)] as const,
    );
    services.push([isolatedOwner, isolatedEntries(desired.isolated)]);
    ledger.replace(new Map([[nodeOwner, nodeEntries(plan)], ...services]));
    if (!needsKernelState(plan)) {
      if (desired.isComplete) await this.#removeOnce(signal);
    } else {
      // If the desired state is unchanged, any difference in the kernel was made by something else
      // and counts as a repair.
      const isRepair =
        previous?.networks.size === plan.networks.size &&
        JSON.stringify(previous.tunnel) === JSON.stringify(plan.tunnel) &&
        diffEntries(this.#ledger.entries(), ledger.entries()).length === 0;
      const count: CountRepairs = isRepair ? this.#parts.countRepairs : () => undefined;
      await this.#converge(
        { plan, ledger, links, table, mayDelete: desired.isComplete, count },
        signal,
      );
    }
    this.#ledger = ledger;
    const routes = ledger.entries().filter(({ collection }) => collection === 'route');
    const before = this.#routes;
    this.#routes = new Set(routes.map(({ key }) => key));
    if (before.symmetricDifference(this.#routes).size > 0) this.#parts.routesChanged?.();
    return plan;
  }

  #facts(): IngressInfo {
    return {
      boundPorts: this.#boundPorts ?? new Set(),
      hasOtherGateway: this.#parts.hasOtherGateway,
    };
  }

  async #removeOnce(signal: AbortSignal): Promise<void> {
    if (!this.#isRemoved) await removeKernelState(this.#parts.tools, this.#parts.nodeId, signal);
    this.#isRemoved = true;
  }

  async #converge(pass: Pass, signal: AbortSignal): Promise<void> {
    const { tools } = this.#parts;
    const { plan, links, table, mayDelete, count } = pass;
    requireOwnership(plan, table, links);
    this.#isRemoved = false;
    const keepsTunnel = plan.tunnel === undefined && !mayDelete;
    const lines = linkLines(
      plan,
      links.filter(({ name }) => !keepsTunnel || name !== tunnelDevice),
    );
    await tools.script('ip', lines, signal);
    count('link', lines.length);
    const repairs = bridgeLines(plan, links, this.#parts.hostFiles?.read(routeTablePath) ?? '');
    // This fails if the engine has removed a bridge in the meantime.
    if (repairs.length > 0 && (await tools.bestEffort(repairs, signal)))
      count('bridge', repairs.length);
    // This is no repair: the port of every new container starts without hairpin mode.
    await this.#hairpin(plan, links, signal);
    count('sysctl', await this.#setSysctls(plan, signal));
    const isTableKept = table?.owner === plan.nodeId;
    const actual = [
      ...(isTableKept ? table.entries : []),
      ...(plan.tunnel === undefined ? [] : await tools.tunnelEntries(signal)),
      ...(await tools.replyRules(signal)),
      ...(plan.canEncrypt ? await tools.encryptedRoutes(signal) : []),
    ];
    const changes = diffEntries(actual, pass.ledger.entries()).filter(
      (change) => mayDelete || change.after !== undefined || isStageChange(plan, change),
    );
    this.#ledger = pass.ledger;
    if (!sendsEncrypted(plan)) await tools.script('ip', sourceLines(plan, links), signal);
    const tableLines = isTableKept ? layoutLines(table) : emptyTableLines(plan.nodeId);
    await this.#write(changes, tableLines, plan, signal);
    if (sendsEncrypted(plan)) await tools.script('ip', sourceLines(plan, links), signal);
    const routes = routeLines(changes).length + fdbLines(changes).length;
    count('route', routes);
    count('nft', tableLines.length === 0 ? changes.length - routes : 1);
    await this.#engineRules.place(count, signal);
  }

  /**
   * Applies changes to the kernel. Routes are written before nftables, so that no VIP leads to a
   * backend without a route.
   */
  async #write(
    changes: readonly Change[],
    tableLines: readonly string[],
    plan: NodePlan,
    signal: AbortSignal,
  ): Promise<void> {
    const { tools, changed } = this.#parts;
    await tools.script('bridge', fdbLines(changes), signal);
    await tools.script('ip', routeLines(changes), signal);
    const routes = changes.filter(({ collection }) => collection === 'route');
    for (const { key, after } of routes) {
      if (after === undefined) this.#routes.delete(key);
      else this.#routes.add(key);
    }
    if (routes.length > 0) this.#parts.routesChanged?.();
    try {
      await tools.script('nft', [...tableLines, ...nftLines(changes)], signal);
    } catch (error) {
      if (tableLines.length === 0 || !isShoalError(error) || signal.aborted) throw error;
      // The kernel refuses some changes to an existing table, such as another hook for a chain.
      const elements = nftLines(diffEntries([], this.#ledger.entries()));
      await tools.script('nft', [...emptyTableLines(plan.nodeId), ...elements], signal);
      this.#parts.log.at('warn', 'replaced the nftables table after a failed update', { error });
    }
    changed(changes, plan);
  }

  async #hairpin(plan: NodePlan, links: readonly Link[], signal: AbortSignal): Promise<void> {
    await this.#parts.tools.bestEffort(hairpinLines(plan, links), signal);
  }

  async #setSysctls(plan: NodePlan, signal: AbortSignal): Promise<number> {
    const { tools } = this.#parts;
    const planned = plannedSysctls(plan);
    const names = [bridgeNetfilterSetting, forwardingSetting, ...planned.keys()];
    const actual = await tools.sysctls(names, signal);
    this.#lacksForwarding = plan.networks.size > 0 && actual.get(forwardingSetting) === '0';
    if (!actual.has(bridgeNetfilterSetting))
      await tools.output('modprobe', ['br_netfilter'], signal);
    // A kernel without IPv6 lacks its settings.
    const wrong = [...planned].filter(([name, value]) => (actual.get(name) ?? value) !== value);
    const assignments = wrong.map(([name, value]) => `${name}=${value}`);
    // `-e` ignores unknown keys, because the engine may have removed a bridge in the meantime.
    if (wrong.length > 0) await tools.output('sysctl', ['-e', '-w', ...assignments], signal);
    return wrong.length;
  }
}

/** One comparison of the kernel with the plan. */
interface Pass {
  readonly plan: NodePlan;
  readonly ledger: EntryLedger;
  readonly links: readonly Link[];
  readonly table: TableListing | undefined;
  readonly mayDelete: boolean;
  readonly count: CountRepairs;
}

function portsOf(table: TableListing | undefined, plan: NodePlan): Set<string> | undefined {
  if (table?.owner !== plan.nodeId) return undefined;
  const ports = table.entries.filter(
    ({ collection }) => collection === 'ports' || collection === 'closed_ports',
  );
  return new Set(ports.map(({ key }) => key));
}

/** The table of another node is taken over only when no container uses that node's bridges. */
function requireOwnership(
  plan: NodePlan,
  table: TableListing | undefined,
  links: readonly Link[],
): void {
  if (table === undefined || table.owner === '' || table.owner === plan.nodeId) return;
  const own = new Set(plan.networks.values().map(({ bridge }) => bridge));
  const used = links.find(
    ({ master }) => master.startsWith(routedBridgePrefix) && !own.has(master),
  );
  if (used === undefined) return;
  throw new ShoalError(
    'failedPrecondition',
    `containers of another Shoal node run on bridge ${used.master} of this host: stop them, or run one daemon per host`,
    { fields: { owner: table.owner } },
  );
}
