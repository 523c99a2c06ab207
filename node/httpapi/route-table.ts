import type { Route } from './call.ts';
import { ClusterLookups } from './cluster-lookups.ts';
import type { EngineCalls } from './engine-calls.ts';
import type { EngineProbe } from './engine-probe.ts';
import type { ApiParts } from './parts.ts';
import { ListReplies } from './list-reply.ts';
import { ImagePinning } from './image-pinning.ts';
import { RegistryLookups } from './registry-lookups.ts';
import { attachmentRoutes } from './routes/attachments.ts';
import { backupRoutes } from './routes/backup.ts';
import { composeStartRoutes, composeVolumeRoute } from './routes/compose-guard.ts';
import { containerViewRoutes } from './routes/container-views.ts';
import { distributionRoutes } from './routes/distribution.ts';
import { eventRoutes } from './routes/events.ts';
import { httpRouteRoutes } from './routes/http-routes.ts';
import { buildRoutes } from './routes/builds.ts';
import { imageRoutes } from './routes/images.ts';
import { infoRoutes } from './routes/info.ts';
import { jobRoutes } from './routes/jobs.ts';
import { explainingLocalNetworks, networkRoutes } from './routes/networks.ts';
import { managersRoute } from './routes/managers.ts';
import { moveRoutes } from './routes/moves.ts';
import { nodeRoutes } from './routes/nodes.ts';
import { notifierRoutes } from './routes/notifiers.ts';
import { pingRoutes } from './routes/ping.ts';
import { portForwardRoutes } from './routes/port-forward.ts';
import { registryRoutes } from './routes/registries.ts';
import { encryptionRoutes } from './routes/encryption.ts';
import { addressRoutes } from './routes/addresses.ts';
import { riskRoutes } from './routes/risks.ts';
import { reportRoutes } from './routes/reports.ts';
import { rolloutRoutes } from './routes/rollouts.ts';
import { secretRoutes } from './routes/secrets.ts';
import { serviceRoutes } from './routes/services.ts';
import { stackRoutes } from './routes/stacks.ts';
import { summaryRoutes } from './routes/summary.ts';
import { swarmRoutes } from './routes/swarm.ts';
import { taskContainerRoutes } from './routes/task-containers.ts';
import { taskRoutes } from './routes/tasks.ts';
import { tokenRoutes } from './routes/tokens.ts';
import { versionRoutes } from './routes/version.ts';
import { volumeArchiveRoutes } from './routes/volume-archives.ts';
import { backupCheckRoutes } from './routes/backup-checks.ts';
import { volumeBackupRoutes } from './routes/volume-backups.ts';
import { volumeRoutes } from './routes/volumes.ts';
import { treeRoutes } from './routes/trees.ts';
import { containerPruneRoute } from './routes/container-prune.ts';
import { volumePruneRoute } from './routes/volume-prune.ts';
import { volumeRemovalRoute } from './routes/volume-removal.ts';
import { standbyRoutes } from './routes/standbys.ts';
import { variableRoutes } from './routes/variables.ts';

/** Every route that Shoal serves itself, each with the role that it needs. */
export function allRoutes(
  parts: ApiParts,
  engine: EngineCalls,
  probe: EngineProbe,
): readonly Route[] {
  const registries = new RegistryLookups(engine, parts.clock, new ClusterLookups(parts));
  const lists = new ListReplies(parts.clock);
  return [
    ...pingRoutes(parts, probe),
    ...versionRoutes(parts, engine),
    ...infoRoutes(parts, engine),
    ...swarmRoutes(parts),
    ...nodeRoutes(parts, lists),
    managersRoute(parts),
    ...moveRoutes(parts),
    ...serviceRoutes(parts, new ImagePinning(registries, parts.log), lists).map((route) =>
      explainingLocalNetworks(route, engine),
    ),
    ...taskRoutes(parts, lists),
    ...summaryRoutes(parts),
    ...secretRoutes(parts, lists),
    ...networkRoutes(parts, engine),
    ...attachmentRoutes(parts, engine),
    ...composeStartRoutes(parts, engine),
    composeVolumeRoute(parts, engine),
    ...containerViewRoutes(parts, engine),
    ...taskContainerRoutes(parts, engine),
    ...portForwardRoutes(parts),
    ...eventRoutes(parts, engine),
    ...distributionRoutes(registries),
    ...reportRoutes(parts),
    ...rolloutRoutes(parts),
    ...stackRoutes(parts, registries),
    ...treeRoutes(parts),
    ...jobRoutes(parts, lists),
    ...httpRouteRoutes(parts),
    ...backupRoutes(parts),
    ...tokenRoutes(parts),
    ...registryRoutes(parts),
    ...variableRoutes(parts),
    ...encryptionRoutes(parts),
    ...addressRoutes(parts),
    ...riskRoutes(parts),
    ...notifierRoutes(parts),
    ...imageRoutes(parts),
    ...buildRoutes(parts),
    ...volumeRoutes(parts),
    ...standbyRoutes(parts),
    ...volumeArchiveRoutes(parts),
    volumeRemovalRoute(parts, engine),
    volumePruneRoute(parts, engine),
    containerPruneRoute(parts, engine),
    ...volumeBackupRoutes(parts),
    ...backupCheckRoutes(parts),
  ];
}
