import type { VNode } from 'preact';

import { capitalize } from '../../common/pure/text/phrases.ts';
import type { Problem } from '../../proto/http/problems.ts';
import { problemHealth } from '../model/health.ts';

/** The problems of the page's own subject, each with its remedy. */
export function ProblemsAbout({ problems }: { readonly problems: readonly Problem[] }): VNode {
  return (
    <>
      {problems.map((problem) => (
        <div key={problem.ID} class={`notice ${problemHealth(problem).tone}`}>
          <div>
            <strong>{capitalize(problem.Cause)}</strong>
            <p>{capitalize(problem.Remedy)}</p>
          </div>
        </div>
      ))}
    </>
  );
}
