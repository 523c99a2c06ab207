import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';

import type { FieldChange, ServiceChanges } from '../../../proto/http/service-changes.ts';
import { useRoute } from '../../api/use-live.ts';
import { Card, Empty } from '../../components/card.tsx';
import { capitalize } from '../../model/format.ts';

/** A release is kept only once it has succeeded, which emits no event. */
const pollMs = 10_000;

/** The difference between two specs of a service. It shows the latest change until the user chooses. */
export function ChangesCard({ serviceId: id }: { readonly serviceId: string }): VNode {
  const [query, setQuery] = useState<{ readonly from?: string; readonly to?: string }>({});
  const { data, error } = useRoute('GET /shoal/services/:id/changes', { id, query }, id, pollMs);
  // The lists stay while another pair loads, so that they keep the focus.
  const last = useRef(data);
  last.current = data ?? last.current;
  const { Versions: versions = [], From = '', To = '' } = last.current ?? {};
  const range = { from: From, to: To, ...query };
  return (
    <Card title="Changes">
      {versions.length > 1 && (
        <div class="filters">
          {(['from', 'to'] as const).map((end) => (
            <label key={end} class="field">
              {capitalize(end)}
              <select
                value={range[end]}
                onChange={({ currentTarget }) => setQuery({ ...range, [end]: currentTarget.value })}
              >
                {versions.map((version) => (
                  <option key={version} value={version}>
                    {/^\d/.test(version) ? `Release ${version}` : `${capitalize(version)} spec`}
                  </option>
                ))}
              </select>
            </label>
          ))}
        </div>
      )}
      {data && error === undefined ? (
        <Difference changes={data} />
      ) : (
        <Empty>{capitalize(error ?? 'Loading…')}</Empty>
      )}
    </Card>
  );
}

function Difference({ changes }: { readonly changes: ServiceChanges }): VNode {
  const { Versions, Summary, Fields } = changes;
  if (Versions.length === 1)
    return <Empty>The service has not changed since it was created.</Empty>;
  if (Summary.length + Fields.length === 0) return <Empty>These two have the same settings.</Empty>;
  return (
    <ul class="rows difference">
      {Summary.length > 0 && <li class="muted">{capitalize(Summary.join(' · '))}</li>}
      {Fields.map((change) => (
        <FieldRow key={change.Field} change={change} />
      ))}
    </ul>
  );
}

function FieldRow({ change }: { readonly change: FieldChange }): VNode {
  const { Field, Before, After, Hidden } = change;
  const shown = (value: string): VNode =>
    value === '' ? <i>{Hidden ? 'hidden from the monitor role' : 'empty'}</i> : <bdi>{value}</bdi>;
  return (
    <li>
      <strong>{Field}</strong>
      {Before !== undefined && <del class="bad">{shown(Before)}</del>}
      {After !== undefined && <ins class="good">{shown(After)}</ins>}
    </li>
  );
}
