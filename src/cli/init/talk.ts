import { readFileSync } from 'node:fs';
import { fail } from '../../core/failure.ts';
import { fileProblem } from '../../core/text/file-problem.ts';
import { howToCall } from '../how-to-call.ts';
import type { Answers } from './answers.ts';
import type { InitValues } from './flags.ts';
import { readAnswer, type Terminal } from './lines.ts';
import type { Choice, Question, Talk } from './parts.ts';

export interface TalkOptions {
  readonly flags: InitValues;
  readonly say: (text: string) => void;
  /** Secrets of a script, as PVE_TOKEN for the question pve-token. */
  readonly env: NodeJS.ProcessEnv;
  /** Nobody to ask without it. */
  readonly terminal?: Terminal;
  /** What was answered before somebody stopped, without secrets. */
  readonly answers: Answers;
}

/** Takes the answers from flags, and asks for the others if somebody is at a terminal. */
export function openTalk({ flags, say, env, terminal, answers }: TalkOptions): Talk {
  const given = (name: string): string | boolean | undefined => (flags as Record<string, string | boolean>)[name];

  async function answer(question: Question, isSecret: boolean): Promise<string> {
    const flag = isSecret ? `${question.name}-file` : question.name;
    const found = given(flag);
    const flagged = typeof found === 'string' ? (isSecret ? contentOf(flag, found) : found.trim()) : fromScript();
    const wrong = flagged === undefined ? undefined : await question.check(flagged, true);
    if (flagged !== undefined && wrong === undefined) {
      // Whoever corrects an answer with its flag has it corrected for the next time, too.
      if (terminal && !isSecret) answers.keep(question.name, question.remember ?? flagged);
      return flagged;
    }
    if (!terminal && flagged === undefined && question.initial !== undefined) return question.initial;
    if (!terminal) return refuse(flag, wrong, question);
    if (wrong !== undefined) say(`--${flag}: ${wrong}`);
    const before = isSecret || found !== undefined ? undefined : answers.get(question.name);
    const changed = before === undefined ? undefined : await question.check(before, true);
    if (before !== undefined && changed === undefined) {
      say(`${question.asks}: ${before}, as before`);
      return before;
    }
    if (changed) say(`You answered ${before ?? 'something else'} before. ${changed}`);
    const typed = await ask(question, isSecret, terminal);
    if (!isSecret) answers.keep(question.name, question.remember ?? typed);
    return typed;

    function fromScript(): string | undefined {
      return isSecret && !terminal ? env[question.name.toUpperCase().replaceAll('-', '_')] : undefined;
    }
  }

  async function ask(question: Question, isSecret: boolean, at: Terminal): Promise<string> {
    const { asks, help, example, initial } = question;
    if (help) say(help);
    const hint = initial === undefined ? example && `for example ${example}` : `Enter for ${initial}`;
    for (;;) {
      const typed = unquoted(await readAnswer(at, `\n${asks}${hint ? ` (${hint})` : ''}: `, isSecret)) || initial || '';
      const wrong = typed === '' ? 'Nothing was typed. Ctrl-C stops; what you have answered is kept.' : undefined;
      const problem = wrong ?? (await question.check(typed, false));
      if (problem === undefined) return typed;
      say(problem);
    }
  }

  async function choose<T>({ name, asks, from, initial }: Choice<T>): Promise<T> {
    const found = given(name);
    const flagged = typeof found === 'string' ? picked(found, from) : [];
    if (flagged.length === 1) return flagged[0]!.value;
    const usual = from.find(({ value }) => value === initial) ?? (from.length === 1 ? from[0] : undefined);
    if (!terminal && found === undefined && usual) return usual.value;
    const problem = found === undefined ? undefined : `there is no ${String(found)}`;
    const example = from[0]?.label ?? 'NAME';
    if (!terminal) return refuse(name, problem, { asks, example });
    if (problem) say(`--${name}: ${problem}`);
    const before = found === undefined ? from.find(({ label }) => label === answers.get(name)) : undefined;
    const chosen = before ?? (await pick({ name, asks, from, ...(usual ? { initial: usual.value } : {}) }, terminal));
    if (before) say(`${asks} ${before.label}, as before`);
    answers.keep(name, chosen.label);
    return chosen.value;
  }

  async function pick<T>({ asks, from, initial }: Choice<T>, at: Terminal): Promise<Choice<T>['from'][number]> {
    const usual = from.findIndex(({ value }) => value === initial) + 1;
    let shown = from;
    for (;;) {
      const width = Math.max(...shown.map(({ label }) => label.length));
      const rows = shown.slice(0, MOST).map(({ label, hint }) => {
        const number = String(from.findIndex((one) => one.label === label) + 1).padStart(3);
        return `${number}  ${hint ? `${label.padEnd(width)}  ${hint}` : label}`;
      });
      say(
        [
          '',
          ...rows,
          ...(shown.length > MOST ? [`     and ${shown.length - MOST} more: type a part of the name`] : []),
        ].join('\n'),
      );
      const typed = (await readAnswer(at, `${asks} Number or name${usual ? ` (Enter for ${usual})` : ''}: `)).trim();
      if (typed === '' && usual) return from[usual - 1]!;
      const found = picked(typed, from);
      if (found.length === 1) return found[0]!;
      if (found.length === 0) say(`There is no ${typed || 'answer'} in this list.`);
      shown = found.length === 0 ? from : found;
    }
  }

  return {
    say,
    text: (question) => answer(question, false),
    secret: (question) => answer(question, true),
    choose,
    async confirm({ name, asks, initial }) {
      const found = given(name);
      if (found !== undefined) return found === true || /^y/i.test(String(found));
      if (!terminal) return initial;
      const before = answers.get(name);
      if (before !== undefined) return before === 'yes';
      for (;;) {
        const typed = (await readAnswer(terminal, `\n${asks} (${initial ? 'Y/n' : 'y/N'}): `)).trim();
        const isYes = typed === '' ? initial : /^y/i.test(typed);
        if (/^(y|yes|n|no|)$/i.test(typed)) {
          answers.keep(name, isYes ? 'yes' : 'no');
          return isYes;
        }
        say('Type y for yes or n for no.');
      }
    },
  };
}

/** Tokens and addresses are often copied with the quotes around them. */
const unquoted = (text: string): string =>
  text
    .trim()
    .replace(/^(["'`])(.*)\1$/s, '$2')
    .trim();

/** Rows that fit on a screen with the question. */
const MOST = 15;

/** By its number, its whole name, or a part that no other has. */
function picked<T>(typed: string, from: Choice<T>['from']): Choice<T>['from'] {
  const small = typed.trim().toLowerCase().replace(/^[#@]/, '');
  const byNumber = /^\d{1,4}$/.test(small) ? from[Number(small) - 1] : undefined;
  if (byNumber) return [byNumber];
  const nameOf = ({ label }: { label: string }) => label.toLowerCase().replace(/^[#@]/, '');
  const whole = from.filter((one) => nameOf(one) === small || String(one.value).toLowerCase() === small);
  return small === '' || whole.length === 1 ? whole : from.filter((one) => nameOf(one).includes(small));
}

function contentOf(flag: string, file: string): string {
  try {
    return readFileSync(file, 'utf8').trim();
  } catch (error) {
    return fail('bad-input', {
      what: 'The set-up is not finished',
      why: `--${flag}: ${fileProblem(file, error)}`,
      next: 'write the secret into a file that only you can read, and name that file',
    });
  }
}

function refuse(flag: string, wrong: string | undefined, { asks, example }: Pick<Question, 'asks' | 'example'>): never {
  return fail('bad-input', {
    what: 'The set-up is not finished',
    why: wrong === undefined ? `--${flag} is missing: ${asks}` : `--${flag}: ${wrong}`,
    next: `add --${flag} ${flag.endsWith('-file') ? 'FILE' : (example ?? 'VALUE')}, or type this at a terminal, which asks: ${howToCall('init')}`,
  });
}
