/**
 * The reason why a change set was not applied. The proposer either retries on fresh state or
 * reports it to the user.
 */
export type Refusal =
  | { readonly kind: 'read'; readonly table: number; readonly key: string; readonly facet: number }
  | {
      readonly kind: 'claim';
      readonly space: string;
      readonly key: string;
      /** The key's current owner; empty if the set released a key that was free. */
      readonly owner: string;
    }
  | { readonly kind: 'exists'; readonly table: number; readonly key: string }
  | { readonly kind: 'missing'; readonly table: number; readonly key: string }
  | { readonly kind: 'term' }
  | { readonly kind: 'level' }
  | {
      readonly kind: 'invalid';
      readonly message: string;
      /** True when the change set is valid except for its size. */
      readonly isTooLarge?: true;
    };
