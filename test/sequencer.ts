// Starts the slowest test files first, so that no core waits for one of them at the end.
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** In a fresh checkout vitest starts the largest files first, and these are small. */
const slowFiles =
  /\/test\/(?:e2e\/(?:site-deploys|project-data)|sim\/(?:.*seeds|pairs\/pairs))\.test\.ts$/;

export class SlowFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isSlow = ({ moduleId }: TestSpecification) => Number(slowFiles.test(moduleId));
    return (await super.sort(files)).toSorted((a, b) => isSlow(b) - isSlow(a));
  }
}
