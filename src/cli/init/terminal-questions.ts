import { type Conversation, readAnswer } from './answer-trail.ts';
import type { InitChoice, InitQuestion } from './types.ts';

/** This file asks a person at a terminal until the answer is fine. At each question, `back` throws WentBack. */

function promptFor({ asks, example, canBeLeft }: InitQuestion, forEnter: string | undefined): string {
  if (forEnter !== undefined) return `\n${asks} (Enter for ${forEnter}): `;
  if (canBeLeft) return `\n${asks} (Enter to leave it): `;
  if (example) return `\n${asks} (for example ${example}): `;
  return `\n${asks}: `;
}

export async function askUntilValid(question: InitQuestion, isSecret: boolean, talk: Conversation): Promise<string> {
  const { say, trail } = talk;
  trail.stopRepeating();
  if (question.help) say(question.help);
  const former = trail.formerAnswer(question.name) || undefined;
  const isFormerHidden = former !== undefined && (isSecret || question.remember !== undefined || former.includes('\n'));
  const forEnter = former ?? question.initial;
  const prompt = promptFor(question, isFormerHidden ? 'your answer before' : forEnter);
  for (;;) {
    const typed = unquoted(await readAnswer(talk, prompt, isSecret)) || forEnter;
    if (question.canBeLeft && /^(|n|no|none)$/i.test(typed ?? '')) return '';
    if (!typed) {
      say('Nothing was typed. Type back for the question before. Ctrl-C stops; what you have answered is kept.');
      continue;
    }
    const problem = await question.check(typed, false);
    if (problem === undefined) return typed;
    say(problem);
  }
}

/** Tokens and addresses are often copied with the quotes around them. */
const unquoted = (text: string): string => text.replace(/^(["'`])(.*)\1$/s, '$2').trim();

export async function askYesOrNo(asks: string, initial: boolean, talk: Conversation): Promise<boolean> {
  const hint = initial ? 'Y/n' : 'y/N';
  for (;;) {
    const typed = await readAnswer(talk, `\n${asks} (${hint}): `);
    if (typed === '') return initial;
    if (/^(y|yes|n|no)$/i.test(typed)) return /^y/i.test(typed);
    talk.say('Type y for yes, n for no, or back for the question before.');
  }
}

export type ListEntry<T> = InitChoice<T>['from'][number];

export async function pickFromList<T>(choice: InitChoice<T>, talk: Conversation): Promise<ListEntry<T>> {
  const { asks, from, initial } = choice;
  talk.trail.stopRepeating();
  const defaultIndex = from.findIndex(({ value }) => value === initial);
  const defaultEntry = from[defaultIndex];
  const hint = defaultEntry ? ` (Enter for ${defaultIndex + 1})` : '';
  let shown = from;
  for (;;) {
    talk.say(['', ...listRows(shown, from)].join('\n'));
    const typed = await readAnswer(talk, `${asks} Number or name${hint}: `);
    if (typed === '' && defaultEntry) return defaultEntry;
    const matches = matchingChoices(typed, from);
    const [first] = matches;
    const isSure = !choice.confirmsPart || matchingChoices(typed, from, false).length === 1;
    if (first && matches.length === 1 && (isSure || (await askYesOrNo(`Do you mean ${first.label}?`, false, talk))))
      return first;
    if (matches.length === 0) talk.say(`There is no ${typed || 'answer'} in this list.`);
    shown = matches.length > 1 ? matches : from;
  }
}

/** An entry keeps its number from the whole list, even when only some entries are shown. */
function listRows<T>(shown: readonly ListEntry<T>[], all: readonly ListEntry<T>[]): readonly string[] {
  const width = Math.max(...shown.map(({ label }) => label.length));
  const rows = shown.slice(0, MAX_ROWS).map(({ label, hint }) => {
    const number = String(all.findIndex((entry) => entry.label === label) + 1).padStart(3);
    if (!hint) return `${number}  ${label}`;
    return `${number}  ${label.padEnd(width)}  ${hint}`;
  });
  if (shown.length > MAX_ROWS) rows.push(`     and ${shown.length - MAX_ROWS} more: type a part of the name`);
  return rows;
}

/** This many rows fit on a screen together with the question. */
const MAX_ROWS = 15;

/** A choice is meant by its number, its whole name, or a part of its name. */
export function matchingChoices<T>(typed: string, from: InitChoice<T>['from'], takesPart = true): typeof from {
  const needle = typed.trim().toLowerCase().replace(/^[#@]/, '');
  const byNumber = /^\d{1,4}$/.test(needle) ? from[Number(needle) - 1] : undefined;
  if (byNumber) return [byNumber];
  const nameOf = ({ label }: { label: string }) => label.toLowerCase().replace(/^[#@]/, '');
  const exactMatches = from.filter(
    (choice) => nameOf(choice) === needle || String(choice.value).toLowerCase() === needle,
  );
  if (needle === '' || !takesPart || exactMatches.length === 1) return exactMatches;
  return from.filter((choice) => nameOf(choice).includes(needle));
}
