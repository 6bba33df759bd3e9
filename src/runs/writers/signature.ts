import { truncate } from '../../core/text/untrusted.ts';

const MAX_NAME_LENGTH = 40;
const MAX_APPROVERS = 3;

/**
 * Says who asked and who approved, for the notes and comments that Proxmox keeps: its own task log names only the token.
 */
export function runSignature(requester: string, approvers: readonly string[]): string {
  const byRequester = `by ${plainName(requester)}`;
  if (approvers.length === 0) return byRequester;
  const names = approvers.slice(0, MAX_APPROVERS).map(plainName);
  if (approvers.length > MAX_APPROVERS) names.push(`${approvers.length - MAX_APPROVERS} more`);
  return `${byRequester}, approved by ${names.join(' and ')}`;
}

/** A name may be anything, and the notes of a guest are Markdown. So only letters, digits and the punctuation of names stay. */
function plainName(name: string): string {
  const plain = name
    .normalize('NFC')
    .replaceAll(/[^\p{L}\p{M}\p{N}.'’-]/gu, ' ')
    // A dot within a word could become a link, and a tower of accents could cover other lines.
    .replaceAll(/\.(?! |$)/g, ' ')
    .replaceAll(/(\p{M}{3})\p{M}+/gu, '$1')
    .replaceAll(/ +/g, ' ')
    .trim();
  return truncate(plain, MAX_NAME_LENGTH) || 'somebody';
}
