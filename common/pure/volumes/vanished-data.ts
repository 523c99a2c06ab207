/**
 * True when a node's copy is not the one that held its home's data. A volume's record goes with the
 * volume, so one without it was created again, even if something has filled it since. The record of
 * a host path is in the engine's directory, and can go while the data stays.
 */
export function lacksData(
  home: { readonly lineage: string; readonly hadData?: boolean },
  copy:
    | {
        readonly name: string;
        readonly empty: boolean;
        readonly record: { readonly lineage: string } | undefined;
      }
    | undefined,
): boolean {
  if (home.hadData !== true || copy?.record?.lineage === home.lineage) return false;
  return copy === undefined || copy.empty || !copy.name.startsWith('/');
}
