import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';

import { filesLabel } from '../../../common/pure/labels/labels.ts';
import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { FieldChange, ServiceChanges } from '../../../proto/http/service-changes.ts';
import { useRoute } from '../../api/use-live.ts';
import { Card, Empty } from '../../components/card.tsx';
import { mask, useReveal } from '../../components/use-reveal.tsx';
import { fieldTitle, publicValue } from '../../model/specs.ts';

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
  const [isRevealed, button] = useReveal();
  return (
    <Card title="Changes" aside={Boolean(data?.Fields.length) && button}>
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
        difference(data, isRevealed)
      ) : (
        <Empty>{capitalize(error ?? 'Loading…')}</Empty>
      )}
    </Card>
  );
}

function difference({ Versions, Summary, Fields }: ServiceChanges, isRevealed: boolean): VNode {
  if (Versions.length === 1)
    return <Empty>The service has not changed since it was created.</Empty>;
  if (Summary.length + Fields.length === 0) return <Empty>These two have the same settings.</Empty>;
  // The summary names the project's changed files, of which the label has only hashes.
  const fields = Fields.filter(({ Field }) => !Field.endsWith(`Labels.${filesLabel}`));
  return (
    <ul class="rows difference">
      {Summary.length > 0 && <li class="muted">{capitalize(Summary.join(' · '))}</li>}
      {fields.map((change) => fieldRow(change, isRevealed))}
    </ul>
  );
}

function fieldRow(change: FieldChange, isRevealed: boolean): VNode {
  const { Field, Before, After, Hidden } = change;
  const shown = (value: string): VNode => {
    if (value === '') return <i>{Hidden ? 'hidden from this role' : 'empty'}</i>;
    return <bdi>{isRevealed ? value : (publicValue(change, value) ?? mask)}</bdi>;
  };
  return (
    <li key={Field}>
      <strong>{fieldTitle(change)}</strong>
      {Before !== undefined && <del class="bad">{shown(Before)}</del>}
      {After !== undefined && <ins class="good">{shown(After)}</ins>}
    </li>
  );
}
