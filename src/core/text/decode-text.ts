import { isUtf8 } from 'node:buffer';

/** Throws an Error whose message is meant for people. A zero byte is UTF-8 too, but only UTF-16 puts it into a text. */
export function decodeText(bytes: Uint8Array): string {
  if (!isUtf8(bytes) || bytes.includes(0))
    throw new Error('is not UTF-8: save it as UTF-8, not as "ANSI" or "Unicode"');
  return new TextDecoder().decode(bytes);
}
