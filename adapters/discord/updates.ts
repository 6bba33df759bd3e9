import type { Card } from '../../src/core/card.ts';
import type { Posted } from '../../src/core/chat.ts';
import { type Answer, type Answers, soonStill } from './answers.ts';
import type { Calls } from './api.ts';
import { interactionIsOver, isBarred } from './errors.ts';
import { editAsBot, editCard } from './posted.ts';

/** Edits a message as the bot or, where the bot may not, with the token of the last command or click on that message. */
export function updater(api: Calls, tokens: Answers): (message: Posted, card: Card) => Promise<void> {
  const editByToken = ({ interaction, name }: Answer, card: Card) =>
    editCard((content) => api.editAnswer(interaction, name, content), soonStill(card));

  return async (posted, card) => {
    const token = tokens.get(posted.message);
    if (token?.isBlind) {
      try {
        await editByToken(token, card);
        return;
      } catch (error) {
        if (!interactionIsOver(error)) throw error;
        tokens.forget(posted.message);
      }
    }
    try {
      await editAsBot(api, posted, card);
    } catch (error) {
      if (!token || token.isBlind || !isBarred(error)) throw error;
      await editByToken(token, card);
      tokens.markBlind(posted.message);
    }
  };
}
