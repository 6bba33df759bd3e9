import { holdsSecret } from '../text/format-command-line.ts';
import type { RequestRecord } from './request.ts';

type Typed = Pick<RequestRecord, 'command' | 'options'>;

/** People keep passwords in the notes of a guest, which masking can miss. So no card in a channel has what `set` writes there. */
export function typedNotes({ command, options: { notes } }: Typed): string | undefined {
  return command === 'set' && notes?.toLowerCase() !== 'none' ? notes : undefined;
}

export function optionsWithNotesAs(typed: Typed, text: string): Typed['options'] {
  return typedNotes(typed) === undefined ? typed.options : { ...typed.options, notes: text };
}

/** Whether a card in a channel may spell out the `line` that repeats a request. */
export const mayBeRepeated = (typed: Typed, line: string): boolean =>
  typedNotes(typed) === undefined && !holdsSecret(line);
