import type { VNode } from 'preact';

import { rollBackService, scaleService } from '../../api/actions.ts';
import type { Service } from '../../api/docker-objects.ts';
import { useSession } from '../../api/session.ts';
import { Action } from '../../components/action.tsx';
import { Facts } from '../../components/facts.tsx';
import { shortImage } from '../../model/format.ts';

export function ServiceActions({
  name,
  service,
}: {
  readonly name: string;
  readonly service: Service;
}): VNode {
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
