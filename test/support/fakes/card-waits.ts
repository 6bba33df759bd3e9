import { kindInfo, type NewsKind } from '../../../src/core/alerts/news-kinds.ts';
import { NOT_ALLOWED } from '../../../src/core/text/common-words.ts';
import type { FakeSlack } from '../platforms/slack.ts';
import type { GiveUp } from './standstill.ts';

/**
 * Waits for a kind of card, whatever its wording. Each resolves the text of the newest such card that also holds all
 * of `parts`.
 */
export interface CardWaits {
  /** A request that waits for somebody else's decision. */
  seesRequest(...parts: string[]): Promise<string>;
  /** The policies have refused something. */
  seesRefusal(...parts: string[]): Promise<string>;
  /** They have refused this command or button. */
  seesRefusalOf(what: string, ...parts: string[]): Promise<string>;
  /** An alert whose title is the label of this kind, followed by the subject. */
  seesAlert(kind: NewsKind, subject: string, ...parts: string[]): Promise<string>;
}

/** A request is told by what its buttons do. The blocks or components may be those of any platform. */
export const asksForDecision = (drawn: unknown): boolean => /\w\.(approve|deny)\.\w{8}"/.test(JSON.stringify(drawn));

/** Refusals and alerts have no such mark, so they are told by the words that the product exports. */
export const waitsByWords = (reads: (...parts: string[]) => Promise<string>): Omit<CardWaits, 'seesRequest'> => ({
  seesRefusal: (...parts) => reads(NOT_ALLOWED, ...parts),
  seesRefusalOf: (what, ...parts) => reads(`${what} ${NOT_ALLOWED}`, ...parts),
  seesAlert: (kind, subject, ...parts) => reads(`${kindInfo(kind).label}: ${subject}`, ...parts),
});

interface Watcher {
  readonly name: string;
  readonly chat: Pick<FakeSlack, 'waitFor'>;
  readonly sees: () => string[];
  readonly logged: readonly string[];
  readonly giveUp: (() => GiveUp | undefined) | undefined;
}

/** Waits until `find` has something. If that is hopeless or takes too long, the error shows the chat and the log. */
export async function waitToSee<T>(
  { name, chat, sees, logged, giveUp }: Watcher,
  what: string,
  find: () => T | undefined | Promise<T | undefined>,
): Promise<T> {
  const ifHopeless = giveUp?.();
  try {
    return await chat.waitFor(async () => (await find()) ?? ifHopeless?.().then(() => undefined));
  } catch (error) {
    const [why] = (error as Error).message.split('; seen:');
    const seen = `${sees().join('\n----\n')}\nlog:\n${logged.slice(-15).join('')}`;
    throw new Error(`${name} never saw ${what} (${why}), but:\n${seen}`);
  }
}
