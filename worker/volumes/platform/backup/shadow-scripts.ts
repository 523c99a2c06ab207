// The scripts that fill a shadow copy, each in a `ConfinedProcess`. $1 is the tree in the working
// directory, `.` or `./FILE`, and $2 is the directory that receives it.
//
// /scratch/listing names the inode and the ctime that each entry had before it was copied, so it
// shows the changes that size and mtime hide. `sort` and `comm` need constant memory for any tree.

const functions = String.raw`set -e
tree=$1 target=$2
sorted() { sort -z -S 32M -T /scratch "$@"; }
list() {
  find "$tree" -ignore_readdir_race -type d -printf 'd - - - - %p\0' \
    -o "$@" -printf '%y %i %C@ %s %T@ %p\0' > /scratch/next
}
# Removes the outdated entries from the copy, and writes the missing ones to /scratch/missing.
compare() {
  sorted -o /scratch/next /scratch/next
  comm -z -23 /scratch/listing /scratch/next > /scratch/outdated
  comm -z -13 /scratch/listing /scratch/next > /scratch/missing
  if [ -s /scratch/outdated ]; then
    cut -z -d ' ' -f 6- /scratch/outdated > /scratch/paths
    (cd "$target" && xargs -0r -a /scratch/paths rm -rf --)
  fi
  mv /scratch/next /scratch/listing
}
missing() { sed -zn "s/^$1 \([^ ]* \)\{4\}//p" /scratch/missing; }
copy() { missing '[^d]' | xargs -0r cp -a --parents --reflink=auto -t "$target" --; }
`;

/** Prints `clone` if a file of the tree can be cloned. A small file has few dirty pages to flush. */
export const probeScript: string = String.raw`
command -v rsync > /dev/null || { echo 'rsync is not installed' >&2; exit 1; }
find "$1" -type f -size +0 -size -1024k -print0 -quit > /scratch/paths
[ -s /scratch/paths ] || find "$1" -type f -size +0 -print0 -quit > /scratch/paths
[ -s /scratch/paths ] && xargs -0 -a /scratch/paths -I {} cp -R --reflink=always {} /scratch/probe && echo clone
rm -rf /scratch/probe`;

/**
 * Leaves out the files that have changed since $3, a time before the last flush: a write through
 * `mmap` to a dirty page changes no timestamp. Files may vanish meanwhile, and the last pass makes
 * up for every failure.
 */
export const updateScript: string = `${functions}
list ! -newerct "@$3" || true
compare
copy || true`;

/**
 * rsync, which cannot clone, adds what `cp` has left out: empty directories, attributes, and hard
 * links between files of different passes. After the flush, every later write changes a ctime, so
 * the next backup can trust the listing.
 */
export const finishScript: string = `${functions}
list
compare
if [ -s /scratch/missing ]; then
  missing f > /scratch/dirty
  xargs -0r -a /scratch/dirty -P 8 -n 64 sync -d -- &
  copy
  wait $!
fi
exec rsync -aHAXS --delete --numeric-ids --modify-window=-1 "$tree" "$target/"`;

/** Prints something if a file has changed since /scratch/previous, but has kept its size and mtime. */
export const hiddenChangesScript: string = `${functions}
comm -z -3 /scratch/previous /scratch/listing > /scratch/outdated
cut -z -d ' ' -f 4- /scratch/outdated > /scratch/paths
sorted -o /scratch/paths /scratch/paths
uniq -zd /scratch/paths > /scratch/outdated
head -c 1 /scratch/outdated`;
