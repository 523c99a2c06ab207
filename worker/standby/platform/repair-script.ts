/**
 * The shell function `repair DEVICE LOG`, for an unmounted ext4. It reads only the superblocks unless
 * they record an error. After e2fsck has asked for a person, it leaves the device free for that person.
 */
export const repairFunction: string = `
repair() {
  case $(dumpe2fs -h "$1" 2>/dev/null) in
    *' with errors'* | *'Journal errno:'*) ;;
    *) [ ! -e "$2.failed" ] || rm "$2.failed"; return 0 ;;
  esac
  if [ ! -e "$2.failed" ]; then
    e2fsck -p "$1" >>"$2" 2>&1
    case $? in
      [0-3]) return 0 ;;
      [4-7]) : >"$2.failed" ;;
      *) echo "it has errors, and e2fsck could not check it: see $2" >&2; return 1 ;;
    esac
  fi
  echo "it has errors whose repair may lose files: run 'e2fsck -f $1' on that node" >&2
  return 1
}
`;
