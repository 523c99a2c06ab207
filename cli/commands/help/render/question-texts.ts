// When a plan asks each question, for `shoal help` and the table in docs/reference/releases.md. Links are relative to docs/reference.
import { planQuestion } from '../../../../proto/http/plan-questions.ts';
import type { PlanQuestion } from '../../../../proto/http/stacks.ts';

export const questionTexts: readonly PlanQuestion[] = [
  planQuestion(
    'major/SERVICE',
    "A database would move to a version that [may refuse its data or convert it for good](images.md#database-versions). For PostgreSQL's official image and those that are built on it, the release [upgrades the data](../guides/postgres-upgrade.md).",
  ),
  planQuestion(
    'unset/VARIABLE',
    'A variable had a value at the last deploy and is not set now, so a service would lose that value, or get the default of the Compose file.',
  ),
  planQuestion(
    'empty-variables',
    'A service begins to use variables that are [not set and have no default](../guides/secrets.md#a-missing-variable-stops-the-deploy), so they would be empty.',
  ),
  planQuestion(
    'preview-variables',
    'A preview without copied data begins to use variables that are not set and have no default.',
  ),
  planQuestion(
    'leave/SERVICE/VOLUME',
    'A service would [no longer mount its data](project-data.md#the-record-of-a-stacks-data). Shoal asks if that is a database, or if a node has seen files there.',
  ),
  planQuestion(
    'mount/SERVICE/PATH',
    'An existing service gets another volume or path at this place in its container. The earlier data is kept, but it is not copied to the new mount.',
  ),
  planQuestion(
    'mode-volume/SERVICE/PATH',
    'A service changes its mode, such as from replicated to global, and would no longer mount the data in a `VOLUME` of its image.',
  ),
  planQuestion(
    'image-volume/SERVICE',
    'A service would lose the data in a `VOLUME` of its image, because its container dates from an early release of Shoal, and its node has not reported that volume since the upgrade.',
  ),
  planQuestion(
    'rename/SERVICE/VOLUME',
    'A service seems to have been renamed. Under its new name, it would start with an empty volume or with earlier data.',
  ),
  planQuestion(
    'hostname/SERVICE/VOLUME',
    'RabbitMQ files its data under its host name, and that name would change, so it would start empty. Set `hostname` to the earlier name to keep the data.',
  ),
  planQuestion(
    'container/SERVICE/PATH',
    "A database's files lie [in a container and not in a volume](volumes.md#databases-in-a-container). The release would remove that container, and the data with it.",
  ),
  planQuestion(
    'vanished/VOLUME',
    'The data of a volume [disappeared from its node](volumes.md#vanished-data) while no service used it. The service would start with an empty volume.',
  ),
  planQuestion(
    'dump/VOLUME',
    'A volume would start empty, and its backup is a dump, which [you load after the deploy](restore.md#during-a-deploy).',
  ),
  planQuestion(
    'rewind/SERVICE',
    'The release removes or shortens `backup.rewind`, so Shoal no longer keeps all [the moments that it can restore](../guides/rewind.md) now.',
  ),
  planQuestion(
    'volume/NAME',
    'The project names an external volume that no node has. Its services would start with an empty one.',
  ),
  planQuestion(
    'paths/NODE-ID',
    'A service mounts an absolute path, and a node does not answer whether it has data there. The service may start on another node, without that data.',
  ),
  planQuestion(
    'server/SERVICE/VOLUME',
    "Two services write to one volume, and its mount path looks like a database's directory. If [both run a database server](volumes.md#one-server-for-a-database), they can destroy the data.",
  ),
  planQuestion(
    'fork/SERVICE/VOLUME',
    'A service would write to a separate copy of a volume on each node, although another service of the project mounts that volume too. If you intend that, set `x-shoal.volumes` to `per-node`. Shoal also asks this, with a path, before a service with a database in its container gets a second replica.',
  ),
  planQuestion(
    'origin',
    'The project is named after its folder, and a stack of that name was deployed from another git remote or folder. The deploy would take over that stack, or the volumes that it has left. To keep the two apart, name the project with `-p` or `name:`.',
  ),
  planQuestion(
    'open/SERVICE',
    'A route of the service, or a path of it, would lose its password, its login or its allow list, or another route would lead around one. A rollback keeps the present guards unless it gets this answer.',
  ),
  planQuestion(
    'close/SERVICE',
    'A port that leads to a database, or around the guards of a route, is open to everyone, and the release closes it to clients outside the cluster. The address `0.0.0.0` in `ports` keeps it open.',
  ),
  planQuestion(
    'close-copy',
    'Shoal 0.7.0 made this stack with `--data-from`, and the release closes its unguarded routes and its ports. `--allow visitors` keeps them open.',
  ),
  planQuestion(
    'rerun/SERVICE',
    '`compose run` would first start this dependency, such as a migration, with the image that a rollback has replaced. `--no-deps` leaves it out.',
  ),
  planQuestion(
    'second-rollback',
    'You roll back without a number, but the running release is itself a rollback. The release that it has replaced would return. To go further back, give a number.',
  ),
  planQuestion(
    'data/RELEASE',
    'You roll the data back. All services stop, and everything that was written since the checkpoint is set aside until `shoal volume prune`. `--yes` is enough if that release and all later ones have failed.',
  ),
  planQuestion(
    'left-out/NAME',
    'You roll the data back, but this writable volume or path is not in the checkpoint. It keeps its current data, which may not match the rest.',
  ),
  planQuestion(
    'newer/SERVICE',
    'You roll the data back to a release that did not include this service. The service has changed since, so its current version would run on the earlier data.',
  ),
  planQuestion(
    'older-data',
    'After this rollback, a release would run on data that is older than the release, and may lack its migrations.',
  ),
  planQuestion(
    'older-checkpoint',
    'You roll the data back without `--before`, and the checkpoint may be older than you expect. A later release has succeeded since, or has failed without taking a checkpoint.',
  ),
  planQuestion(
    'newer-checkpoint',
    'You roll the data back without `--before`, in a stack that was removed and created again. The checkpoint was taken after a failed release, so you may want an earlier one.',
  ),
  planQuestion(
    'mixed-data',
    'A rollback of the data has failed halfway, and has left services stopped. This release would start them on the data as it is. Prefer the remedy that `shoal status` shows.',
  ),
  planQuestion(
    'upload/PATH',
    'A directory of the project holds data, which Shoal will upload into a volume once. Stop whatever writes to the directory first.',
  ),
  planQuestion(
    'config/PATH',
    'Shoal guesses that a mounted path is configuration, and will ship it with every release. If the path holds data, say so in `x-shoal.mounts`.',
  ),
  planQuestion(
    'repeat/SERVICE',
    'An image update would try an image again that has already failed or was rolled back.',
  ),
  planQuestion(
    'later-deploy',
    'You roll an image update back, and that also undoes a deploy that followed the update.',
  ),
];
