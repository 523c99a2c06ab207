const optionPattern =
  /^(?:(?:no)?(?:exec|suid|dev|atime|diratime|relatime|strictatime)|a?sync|dirsync|[ug]id=\d{1,10}|nr_(?:inodes|blocks)=\d{1,12}[kmg]?)$/;

/** True for a mount option that a tmpfs may have besides its size, its mode and `ro`. */
export function isTmpfsOption(option: string): boolean {
  return optionPattern.test(option);
}
