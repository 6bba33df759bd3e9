import { throwRefusal } from '../../../src/core/failure.ts';
import { replaceSettingStep } from '../../../src/core/operations/guest/config.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { LONGEST_NOTES } from '../../../src/core/pve/archived-guest.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { type NotesEdit, quoteTyped } from '../../options/index.ts';
import { isLineOfBot, splitNotes } from '../bot-notes.ts';
import type { SetPart, SetScene } from './part.ts';

/** The lines of the bot stay, and stand first: the node program looks for one of them at the very beginning. */
export function planNotes({ text, appends }: NotesEdit, { guest }: SetScene): SetPart | undefined {
  const forged = text.split('\n').find(isLineOfBot);
  if (forged !== undefined)
    throwRefusal('bad-input', {
      why: `${quoteTyped(forged)} reads like a line that Bascule itself keeps in the notes`,
      next: cardText`use other words. For an exception from a house rule there is ${asCode('{root}rules except')}`,
    });
  const before = guest.description;
  const { ofBot, ofPeople } = splitNotes(before);
  const isThere = appends ? text !== '' && `\n${ofPeople}\n`.includes(`\n${text}\n`) : text === ofPeople;
  if (isThere) return undefined;
  const after = [appends ? before : ofBot, text].filter((part) => part !== '').join('\n\n');
  if (after.length > LONGEST_NOTES)
    throwRefusal('bad-input', {
      why: `The notes would be longer than ${LONGEST_NOTES} characters`,
      next: 'shorten them',
    });
  const risks: PlanDanger[] = [];
  // Notes often hold passwords, so no card shows the old ones.
  if (!appends && ofPeople !== '') {
    const lines = countOf(ofPeople.split('\n').filter((line) => line.trim() !== '').length, 'line');
    risks.push({ code: 'notes-replaced', says: `The current notes (${lines}) will be deleted.` });
  }
  return {
    intent: { notes: { text, appends } },
    step: replaceSettingStep(guest, 'description', { before, after }),
    risks,
  };
}
