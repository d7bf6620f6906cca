/** Decodes UTF-8, or UTF-16 with a byte order mark. Anything else has one character for each byte. */
export function decode(bytes: Uint8Array): { text: string; isUnicode: boolean } {
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2).join()];
  try {
    return { text: new TextDecoder(encoding, { fatal: true }).decode(bytes), isUnicode: true };
  } catch {
    return { text: new TextDecoder("windows-1252").decode(bytes), isUnicode: false };
  }
}
