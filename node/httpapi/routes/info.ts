import { isShoalError } from '../../../common/pure/errors.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { RequestContext } from '../../../proto/ports/cluster-api.ts';
import type { NodeControl, NodeFacts } from '../../../proto/ports/node-control.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import { writeCluster } from '../shapes/cluster.ts';
import { isJsonObject, type JsonRecord, type JsonValue } from '../../../common/pure/text/json.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { managerNotReady, swarmLocked } from '../errors.ts';
import type { EngineCalls } from '../engine-calls.ts';
import type { ApiParts, ProductInfo } from '../parts.ts';
import { jsonReply } from '../reply.ts';
import { apiEngineMs } from '../limits.ts';
import { type Route, untimedRoute } from '../call.ts';

/**
 * `/info`: the engine's response with Shoal's `Swarm` section. If the engine is down, Shoal's own
 * information and a warning.
 */
export function infoRoutes(parts: ApiParts, engine: EngineCalls): readonly Route[] {
  return [
    untimedRoute('GET', '/info', 'monitor', async (call) => {
      const answer = await engine.tryJson(call, apiEngineMs);
      const facts = parts.control.facts();
      const swarm = await swarmBlock(parts, facts, call.context);
      const { scope } = call.caller;
      if (scope !== undefined) {
        const known = ownInfo(parts.product, formatRfc3339(parts.clock.wallMs()));
        const ofEngine = 'value' in answer ? engineIdentity(answer.value) : {};
        const Swarm = { ...swarm, Warnings: undefined };
        return jsonReply(200, { ...known, ...ofEngine, Swarm, TokenStacks: scope.stacks });
      }
      if ('value' in answer && isJsonObject(answer.value)) {
        const warnings = [...warningsOf(answer.value), ...ownWarnings(facts)];
        return jsonReply(200, { ...answer.value, Swarm: swarm, Warnings: warnings });
      }
      const reason =
        'error' in answer ? answer.error : 'the response of the engine is not a JSON object';
      const warnings = [`WARNING: engine unavailable: ${reason}`, ...ownWarnings(facts)];
      const systemTime = formatRfc3339(parts.clock.wallMs());
      const known = ownInfo(parts.product, systemTime);
      return jsonReply(200, { ...known, Swarm: swarm, Warnings: warnings });
    }),
  ];
}

/** What a stack token learns about the engine. The rest counts the containers of all stacks, and may hold a proxy's password. */
function engineIdentity(info: JsonValue): JsonRecord {
  return isJsonObject(info) ? { ServerVersion: info['ServerVersion'], Driver: info['Driver'] } : {};
}

/** Adds the `WARNING:` prefix, because clients print warnings verbatim. */
function ownWarnings({ warnings, isManagerStarting }: NodeFacts): readonly string[] {
  const all = isManagerStarting === true ? [managerNotReady, ...warnings] : warnings;
  return all.map((text) => `WARNING: ${text}`);
}

function warningsOf(info: Readonly<Record<string, JsonValue>>): readonly JsonValue[] {
  const warnings = info['Warnings'];
  return Array.isArray(warnings) ? (warnings as readonly JsonValue[]) : [];
}

async function swarmBlock(
  { control, clock }: ApiParts,
  facts: NodeFacts,
  context: RequestContext,
): Promise<JsonRecord> {
  const block = {
    NodeID: facts.nodeId,
    NodeAddr: facts.nodeAddress,
    LocalNodeState: facts.swarmState,
    ControlAvailable: facts.controlAvailable,
    Error: facts.swarmState === 'locked' ? swarmLocked : facts.error,
    RemoteManagers:
      facts.managers.length === 0
        ? null
        : facts.managers.map(({ nodeId, address }) => ({ NodeID: nodeId, Addr: address })),
    Warnings: facts.warnings.length === 0 ? undefined : facts.warnings,
  };
  if (!facts.controlAvailable) return block;
  try {
    const deadline = { clock, durationMs: apiEngineMs, signal: context.signal };
    const work = async (signal: AbortSignal): Promise<JsonRecord> =>
      await clusterFacts(control, { ...context, signal });
    return { ...block, ...(await withStallLimit(deadline, work)) };
  } catch (error) {
    context.signal.throwIfAborted();
    if (!isShoalError(error)) throw error;
    return { ...block, Error: facts.error === '' ? error.message : facts.error };
  }
}

async function clusterFacts(control: NodeControl, context: RequestContext): Promise<JsonRecord> {
  const api = control.cluster();
  const [cluster, nodes] = await Promise.all([
    api.getCluster(context),
    api.listNodes(context, new Map()),
  ]);
  const managers = [...nodes].filter((node) => node.spec.role === NodeRole.manager);
  // The options of the default log driver may hold a credential.
  const spec = context.scope ? { ...cluster.spec, taskLogDriver: undefined } : cluster.spec;
  return {
    Nodes: nodes.length,
    Managers: managers.length,
    Cluster: writeCluster({ ...cluster, spec }),
  };
}

/**
 * The `/info` response while the engine is down. It has every field that clients read
 * unconditionally.
 */
function ownInfo(product: ProductInfo, systemTime: string): JsonRecord {
  return {
    ID: '',
    Containers: 0,
    ContainersRunning: 0,
    ContainersPaused: 0,
    ContainersStopped: 0,
    Images: 0,
    Driver: '',
    DriverStatus: [],
    Plugins: { Volume: [], Network: [], Authorization: null, Log: [] },
    MemoryLimit: true,
    SwapLimit: true,
    CpuCfsPeriod: true,
    CpuCfsQuota: true,
    CPUShares: true,
    CPUSet: true,
    PidsLimit: true,
    IPv4Forwarding: true,
    BridgeNfIptables: true,
    BridgeNfIp6tables: true,
    Debug: false,
    NFd: 0,
    OomKillDisable: true,
    NGoroutines: 0,
    SystemTime: systemTime,
    LoggingDriver: '',
    CgroupDriver: 'none',
    NEventsListener: 0,
    KernelVersion: product.kernelVersion,
    OperatingSystem: product.operatingSystem,
    OSVersion: '',
    OSType: 'linux',
    Architecture: product.machine,
    IndexServerAddress: '',
    RegistryConfig: null,
    NCPU: product.cpus,
    MemTotal: product.memoryBytes,
    GenericResources: null,
    DockerRootDir: '',
    HttpProxy: '',
    HttpsProxy: '',
    NoProxy: '',
    Name: product.hostname,
    Labels: [],
    ExperimentalBuild: false,
    ServerVersion: product.version,
    Runtimes: {},
    DefaultRuntime: '',
    LiveRestoreEnabled: false,
    Isolation: '',
    InitBinary: '',
    ContainerdCommit: { ID: '' },
    RuncCommit: { ID: '' },
    InitCommit: { ID: '' },
    SecurityOptions: [],
  };
}
