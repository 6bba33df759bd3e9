/** Decodes UTF-8, and UTF-16, which Windows calls "Unicode". Anything else throws an Error whose message is meant for people. */
export function decodeText(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    if (encoding !== 'utf-8') throw new Error('is cut off or damaged: save it as UTF-8');
    throw new Error(`is not UTF-8, see line ${firstLineNotInUtf8(bytes)}: save it as UTF-8, not as "ANSI"`);
  }
}

/** UTF-16 shows in its byte order mark or, without one, in the zero byte of each of the first two letters. */
function encodingOf([first, second, third, fourth]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  if (first && second === 0 && third && fourth === 0) return 'utf-16le';
  if (first === 0 && second && third === 0 && fourth) return 'utf-16be';
  return 'utf-8';
}

function firstLineNotInUtf8(bytes: Uint8Array): number {
  const validStart = new TextDecoder().decode(bytes).split('�', 1)[0] ?? '';
  return validStart.split('\n').length;
}
