/**
 * A Docker object as a client must expect it: the value, and any field at any depth, may be absent
 * or null. Go omits empty values and writes nil as null.
 */
export type Sparse<Value> = SparseFields<Value> | null | undefined;

/** Like `Sparse`, but the value itself is present. */
export type SparseFields<Value> = Value extends readonly (infer Item)[]
  ? readonly SparseFields<Item>[]
  : { readonly [Key in keyof Value]?: Sparse<Value[Key]> };
