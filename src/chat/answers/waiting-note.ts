import type { Card } from '../../core/chat/card.ts';
import { listAtMost } from '../../core/text/format.ts';
import type { OnLongWait } from '../../core/waiting/deadline.ts';
import type { ChatParts } from '../dependencies.ts';
import { type CommandInvocation, progressFor } from '../dispatch/invocation.ts';

const MOST_NAMED = 3;
/** This counts from when the command came, since the search for its cluster may have taken a part of it. */
const TELL_AFTER_MS = 2_000;

/** Does the work of a command. If that reports a long wait, the asker is told privately what it is for, once. */
export async function withWaitingNote<T>(
  asked: CommandInvocation,
  parts: ChatParts,
  work: (onLongWait: OnLongWait) => Promise<T>,
): Promise<T> {
  let sending: Promise<void> | undefined;
  const onLongWait: OnLongWait = (awaited) => {
    if (sending || performance.now() - asked.cameAtMs < TELL_AFTER_MS) return;
    const names = parts.planning.namesFor({ person: asked.person, place: asked.ask.place }, awaited);
    sending = progressFor(asked, parts)(waitingNote(names));
  };
  try {
    return await work(onLongWait);
  } finally {
    // No note must arrive after the answer.
    sending ??= Promise.resolve();
    await sending;
  }
}

/** Slack cannot take a private message away, so the note promises nothing that would outlive the answer. */
const waitingNote = (names: readonly string[]): Card => ({
  title: `Waiting for ${listAtMost(names, MOST_NAMED)}…`,
  tone: 'busy',
  isPassing: true,
});
