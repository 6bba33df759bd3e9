import { createHash } from 'node:crypto';
import { readUpid } from './upid.ts';

/**
 * Nobody types a UPID on a phone. A handle is the second in which the task began and three characters of its hash, so
 * the task can be found again without the bot storing anything.
 */

const START_LENGTH = 6;
const HANDLE = /^[0-9a-z]{6}[0-9a-f]{3}$/;

export function handleOfTask({ upid, start }: { readonly upid: string; readonly start: number }): string {
  const hash = createHash('sha256').update(upid).digest('hex');
  return `${start.toString(36).padStart(START_LENGTH, '0')}${hash.slice(0, 3)}`;
}

/** The result is in epoch seconds, and undefined for a text that is no handle. */
export function startInTaskHandle(handle: string): number | undefined {
  return HANDLE.test(handle) ? Number.parseInt(handle.slice(0, START_LENGTH), 36) : undefined;
}

/** Finds a UPID in pasted text. Its last colon is often lost, and chats turn `:100:` into an emoji. */
export function findPastedUpid(text: string): string | undefined {
  const pasted = /UPID:([^\s"'`“”]+)/i.exec(text.replaceAll('💯', ':100:'))?.[1];
  if (pasted === undefined) return undefined;
  const upid = `UPID:${pasted.replace(/[:.,;)]{1,9}$/, '')}:`;
  return readUpid(upid) ? upid : undefined;
}
