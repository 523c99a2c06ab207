import type { RequestContext } from '../../common/ports/api-call.ts';
import type {
  StackVariables,
  VariableChange,
  VariableGeneration,
  VariableInfo,
} from '../http/variables.ts';

/** The stored variables. `name` is a stack or a pattern. */
export interface VariableApi {
  list(context: RequestContext): Promise<readonly VariableInfo[]>;
  get(context: RequestContext, name: string, asPreview: boolean): Promise<StackVariables>;
  /** Returns the names whose values have changed. */
  change(context: RequestContext, name: string, change: VariableChange): Promise<readonly string[]>;
  generate(
    context: RequestContext,
    name: string,
    request: VariableGeneration,
  ): Promise<readonly string[]>;
}
