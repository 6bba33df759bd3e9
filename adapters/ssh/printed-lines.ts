import { SecretMasker } from '../../src/core/text/mask-secrets.ts';
import { visibleBlock } from '../../src/core/text/untrusted.ts';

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
