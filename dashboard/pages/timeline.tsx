import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import { Page } from '../components/page.tsx';
import { SearchBox } from '../components/search-box.tsx';
import { TimelineCard } from '../components/timeline-card.tsx';

const limit = 300;

export function TimelinePage(): VNode {
  const search = useSignal('');
  const omitsRoutine = useSignal(false);
  const toggle = (
    <label class="toggle">
      <input type="checkbox" onChange={() => (omitsRoutine.value = !omitsRoutine.value)} />
      Hide routine
    </label>
  );
  return (
    <Page
      title="Timeline"
      subtitle="What changed, who asked for it, and why"
      actions={<SearchBox label="Filter changes" text={search} />}
    >
      <TimelineCard
        title="Latest changes"
        limit={limit}
        search={search.value}
        omitsRoutine={omitsRoutine.value}
        aside={toggle}
      />
    </Page>
  );
}
