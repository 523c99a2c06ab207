/** CRC-16 (CCITT, start value 0xffff): finds every change confined to two neighbouring bytes. For short headers. */
export function crc16(bytes: Uint8Array): number {
  let sum = 0xffff;
  for (const byte of bytes) {
    sum ^= byte << 8;
    for (let bit = 0; bit < 8; bit += 1) {
      sum = (sum & 0x8000) === 0 ? sum << 1 : (sum << 1) ^ 0x1021;
    }
  }
  return sum & 0xffff;
}
