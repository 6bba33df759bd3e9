import { SecretMasker } from './mask-secrets.ts';
import { visibleBlock } from './untrusted.ts';

/** Makes the end of what a program printed safe to show. The node cuts it and the bot masks it, in that order. */

export interface PrintedEnd {
  readonly text: string;
  /** It begins at any byte, perhaps in the middle of a secret whose name is lost. */
  readonly cut: boolean;
  /** The program was ended while it printed, so its last line may stop in the middle of a secret. */
  readonly wasInterrupted?: boolean;
}

/** Colours and the return before a line's end, as the node spells them out. They would hide a secret from the masker. */
const TERMINAL_CODES = /\\x1b\[[0-9;]*[mK]|\\x0d$/gm;

const NO_WHOLE_LINE = '… the end of a very long line is not shown, since it may be the rest of a secret';

/** Secrets are masked at once, because the lines go on into the journal, the audit, the card and the thread. */
export function maskPrintedEnd({ text, cut, wasInterrupted }: PrintedEnd, masker = new SecretMasker()): string[] {
  let plain = text.replace(TERMINAL_CODES, '');
  if (plain.trim() === '') return [];
  if (wasInterrupted && /\S/.test(plain.slice(-1))) plain += '…';
  const masked = cut ? masker.maskCutText(plain) : masker.maskLastLines(plain);
  if (masked.trim() === '') return [NO_WHOLE_LINE];
  return visibleBlock(masked).trimEnd().split('\n');
}

const RETURNS = /(?:\\x0d)+/g;
/** This marks a line that the next one overwrites. It differs from the return before a line's end, which is removed. */
const OVERWRITTEN = String.raw`\x0d.`;

/**
 * A progress bar overwrites itself with returns, in one line that may be longer than all that the node keeps. Only its
 * last state is shown, as on a terminal. A journal is not read so, since strangers could hide parts of its lines.
 */
export function maskScriptOutput(end: PrintedEnd, masker?: SecretMasker): string[] {
  const plain = end.text.replace(TERMINAL_CODES, '');
  const text = plain.replace(RETURNS, (returns, index: number) => {
    const next = plain[index + returns.length] ?? '\n';
    return next === '\n' ? '' : `${OVERWRITTEN}\n`;
  });
  return maskPrintedEnd({ ...end, text }, masker).filter((line) => !line.endsWith(OVERWRITTEN));
}
