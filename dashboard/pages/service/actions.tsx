import type { ServiceSummary } from '../../../proto/http/cluster-summary.ts';
import type { Service } from '../../../proto/http/docker-objects.ts';
import { isJob } from '../../model/health.ts';
import type { VNode } from 'preact';

import {
  changeImage,
  type ImageWarnings,
  restartService,
  rollBackService,
  scaleService,
} from '../../api/actions.ts';
import { useSession } from '../../api/session.ts';
import { Action } from '../../components/action.tsx';
import { Facts } from '../../components/facts.tsx';
import { shortImage } from '../../model/format.ts';

interface ActionsProps {
  readonly summary: ServiceSummary;
  readonly service: Service;
  readonly onWarnings: (warnings: ImageWarnings) => void;
}

export function ServiceActions(props: ActionsProps): VNode {
  const { summary, service } = props;
  const name = summary.Name;
  const { client } = useSession();
  const { Spec, PreviousSpec } = service;
  return (
    <>
      {PreviousSpec && (
        <Action verb="Roll back" subject={name} run={() => rollBackService(client, service)}>
          <p>The service returns to the spec that it had before its last change.</p>
          <Facts
            rows={{
              Image: shortImage(PreviousSpec.TaskTemplate.ContainerSpec?.Image),
              Replicas: PreviousSpec.Mode.Replicated?.Replicas,
            }}
          />
        </Action>
      )}
      {!isJob(summary) && !summary.IsStopped && (
        <Action verb="Restart" subject={name} run={() => restartService(client, service.ID)}>
          <p>
            New tasks replace all running ones, in the order and at the pace of an update. The
            settings stay the same.
          </p>
        </Action>
      )}
      <ChangeImage {...props} />
      {Spec.Mode.Replicated && !service.Autoscaling && (
        <Action
          verb="Scale"
          subject={name}
          isPrimary
          run={(form) => scaleService(client, service.ID, Number(form.get('replicas')))}
        >
          <label class="field">
            Replicas
            <input
              name="replicas"
              type="number"
              min={0}
              step={1}
              required
              defaultValue={String(Spec.Mode.Replicated.Replicas ?? 0)}
            />
          </label>
        </Action>
      )}
    </>
  );
}

function ChangeImage({ summary, service, onWarnings }: ActionsProps): VNode {
  const { client } = useSession();
  const run = async (form: FormData): Promise<void> => {
    const image = (form.get('image') as string).trim();
    if (image === '') throw new Error('enter an image, such as nginx:1.27');
    onWarnings(await changeImage(client, service, image));
  };
  return (
    <Action verb="Change image" subject={`of ${summary.Name}`} run={run}>
      <label class="field">
        Image
        <input
          name="image"
          required
          autocapitalize="off"
          autocomplete="off"
          spellcheck={false}
          defaultValue={shortImage(service.Spec.TaskTemplate.ContainerSpec?.Image)}
        />
      </label>
      <p>
        The tag is pinned to the image that it names now.{' '}
        {isJob(summary)
          ? 'A job without a schedule then runs again.'
          : 'An update then replaces the tasks.'}
      </p>
      {summary.Stack && (
        <p class="notice warn">
          The next deploy of the stack {summary.Stack} replaces this image with the one in its
          Compose file.
        </p>
      )}
    </Action>
  );
}
