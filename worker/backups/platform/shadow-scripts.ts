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
compare() {
  sorted -o /scratch/next /scratch/next
  comm -z -23 /scratch/listing /scratch/next > /scratch/outdated
  comm -z -13 /scratch/listing /scratch/next > /scratch/missing
}
# Prints the paths in /scratch/$1 of the type $2, and with a size that begins with $3.
paths() { sed -zn "s/^$2 [^ ]* [^ ]* $3[^ ]* [^ ]* //p" "/scratch/$1"; }
unpatched() {
  paths "$@" > /scratch/paths && sorted -o /scratch/paths /scratch/paths &&
    comm -z -23 /scratch/paths /scratch/patched > /scratch/unpatched
}
# Has the daemon patch the outdated files of 10 MB or more, and removes the other outdated entries from the copy.
prune() {
  : > /scratch/patched
  if [ -s /scratch/outdated ]; then
    for list in outdated missing; do paths $list '[f~]' '[0-9]\{8\}'; done | sorted | uniq -zd > /scratch/large
    if [ -s /scratch/large ]; then echo >&3; read -r _; fi
    unpatched outdated .
    (cd "$target" && xargs -0r -a /scratch/unpatched rm -rf --)
  fi
  mv /scratch/next /scratch/listing
}
copy() {
  xargs -0r -a /scratch/patched -n 1 sh -c 'touch -chr "$1" "$0/$1"' "$target"
  unpatched missing '[^d]' &&
    xargs -0r -a /scratch/unpatched cp -a --parents --remove-destination --reflink=auto -t "$target" --
}
`;

/**
 * Makes the listing true of a copy that was interrupted, or linked from another. Entries that it does not vouch for get the type `~`,
 * and so count as outdated. The pause of an interrupted last pass may have ended before its flush.
 */
export const adoptScript: string = String.raw`${functions}
[ -e /scratch/dirty ] || : > /scratch/missing
comm -z -23 /scratch/listing /scratch/missing > /scratch/paths
(cd "$target" && find "$tree" -type d -printf '~ - - - - %p\0' -o -printf '~ - - %s %T@ %p\0') >> /scratch/paths
sorted -t ' ' -k 4 -o /scratch/paths /scratch/paths
uniq -zd -f 3 /scratch/paths > /scratch/next
uniq -zu -f 3 /scratch/paths > /scratch/outdated
sed -zn 's/^~ - - - - /d - - - - /p; /^~/p' /scratch/outdated >> /scratch/next
sorted -o /scratch/next /scratch/next
mv /scratch/next /scratch/listing
rm -f /scratch/dirty`;

/** Unlinks the files of another copy that have changed since, so that deleting that copy frees them. `adoptScript` must follow. */
export const unshareScript: string = `${functions}
list || true
compare
paths outdated f | (cd "$target" && xargs -0r rm -f --)`;

/** Prints `clone` if a file of the tree can be cloned. A small file has few dirty pages to flush. */
export const probeScript: string = String.raw`
command -v rsync > /dev/null || { echo 'rsync is not installed' >&2; exit 1; }
find "$1" -type f -size +0 -size -1024k -print0 -quit > /scratch/paths
[ -s /scratch/paths ] || find "$1" -type f -size +0 -print0 -quit > /scratch/paths
[ -s /scratch/paths ] && xargs -0 -a /scratch/paths -I {} cp -R --reflink=always {} /scratch/probe && echo clone
rm -rf /scratch/probe`;

/**
 * Does not vouch for the files that have changed since $3, a time before the last flush: a write
 * through `mmap` to a dirty page changes no timestamp. If $4 is `-true`, it copies the large ones
 * anyway, for a later patch. Files may vanish meanwhile, and the last pass makes up for every failure.
 */
export const updateScript: string = String.raw`${functions}
list -newerct "@$3" \( "$4" -type f -size +9999999c -printf "f - $3 %s - %p\0" -o -true \) -o || true
compare
prune
copy || true`;

/**
 * rsync, which cannot clone, adds what `cp` has left out: empty directories, attributes, and hard
 * links between files of different passes. After the flush, every later write changes a ctime, so
 * the next backup can trust the listing.
 */
export const finishScript: string = `${functions}
list
compare
paths missing f > /scratch/dirty
xargs -0r -a /scratch/dirty -P 8 -n 64 sync -d -- &
prune
[ ! -s /scratch/missing ] || copy
wait $!
exec rsync -aHAXS --delete --numeric-ids --modify-window=-1 "$tree" "$target/"`;

/** Prints something if a file has changed since /scratch/previous, but has kept its size and mtime. */
export const hiddenChangesScript: string = `${functions}
comm -z -3 /scratch/previous /scratch/listing > /scratch/outdated
cut -z -d ' ' -f 4- /scratch/outdated > /scratch/paths
sorted -o /scratch/paths /scratch/paths
uniq -zd /scratch/paths > /scratch/outdated
head -c 1 /scratch/outdated`;
