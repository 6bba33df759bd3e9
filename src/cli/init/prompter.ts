import { readFileSync } from 'node:fs';
import { fail } from '../../core/failure.ts';
import { describeFileError } from '../../core/text/file-problem.ts';
import { howToCall } from '../how-to-call.ts';
import type { InitValues } from './flags.ts';
import type { SavedAnswers } from './saved-answers.ts';
import { readTerminalAnswer, type TerminalStreams } from './terminal-input.ts';
import type { InitChoice, InitQuestion, Prompter } from './types.ts';

export interface PrompterOptions {
  readonly flags: InitValues;
  readonly say: (text: string) => void;
  /** Secrets of a script, as PVE_TOKEN for the question pve-token. */
  readonly env: NodeJS.ProcessEnv;
  /** Without a terminal there is nobody to ask. */
  readonly terminal?: TerminalStreams;
  /** What was answered before somebody stopped, without secrets. */
  readonly answers: SavedAnswers;
}

/** Takes the answers from flags, and asks for the others if somebody is at a terminal. */
export function createPrompter({ flags, say, env, terminal, answers }: PrompterOptions): Prompter {
  const flagValue = (name: string): string | boolean | undefined => (flags as Record<string, string | boolean>)[name];

  /** A script answers with a flag. Without a terminal, a secret may also come from the environment. */
  function scriptedAnswer(question: InitQuestion, flag: string, isSecret: boolean): string | undefined {
    const value = flagValue(flag);
    if (typeof value === 'string') return isSecret ? readSecretFile(flag, value) : value.trim();
    if (isSecret && !terminal) return env[question.name.toUpperCase().replaceAll('-', '_')];
    return undefined;
  }

  async function answer(question: InitQuestion, isSecret: boolean): Promise<string> {
    const flag = isSecret ? `${question.name}-file` : question.name;
    const value = flagValue(flag);
    const fromFlag = scriptedAnswer(question, flag, isSecret);
    const inputProblem = fromFlag === undefined ? undefined : await question.check(fromFlag, true);
    if (fromFlag !== undefined && inputProblem === undefined) {
      // Whoever corrects an answer with its flag has it corrected for the next time, too.
      if (terminal && !isSecret) answers.keep(question.name, question.remember ?? fromFlag);
      return fromFlag;
    }
    if (!terminal && fromFlag === undefined && question.initial !== undefined) return question.initial;
    if (!terminal) return refuse(flag, inputProblem, question);
    if (inputProblem !== undefined) say(`--${flag}: ${inputProblem}`);
    const earlier = isSecret || value !== undefined ? undefined : answers.get(question.name);
    const earlierProblem = earlier === undefined ? undefined : await question.check(earlier, true);
    if (earlier !== undefined && earlierProblem === undefined) {
      say(`${question.asks}: ${earlier}, as before`);
      return earlier;
    }
    if (earlierProblem) say(`You answered ${earlier ?? 'something else'} before. ${earlierProblem}`);
    const typed = await ask(question, isSecret, terminal);
    if (!isSecret) answers.keep(question.name, question.remember ?? typed);
    return typed;
  }

  async function ask(question: InitQuestion, isSecret: boolean, screen: TerminalStreams): Promise<string> {
    const { asks, help, example, initial } = question;
    if (help) say(help);
    const hint = initial === undefined ? example && `for example ${example}` : `Enter for ${initial}`;
    for (;;) {
      const typed =
        unquoted(await readTerminalAnswer(screen, `\n${asks}${hint ? ` (${hint})` : ''}: `, isSecret)) || initial || '';
      const inputProblem =
        typed === '' ? 'Nothing was typed. Ctrl-C stops; what you have answered is kept.' : undefined;
      const problem = inputProblem ?? (await question.check(typed, false));
      if (problem === undefined) return typed;
      say(problem);
    }
  }

  async function choose<T>({ name, asks, from, initial }: InitChoice<T>): Promise<T> {
    const value = flagValue(name);
    const [fromFlag, ambiguous] = typeof value === 'string' ? matchingChoices(value, from) : [];
    if (fromFlag && !ambiguous) return fromFlag.value;
    const preselected = from.find(({ value }) => value === initial) ?? (from.length === 1 ? from[0] : undefined);
    if (!terminal && value === undefined && preselected) return preselected.value;
    const problem = value === undefined ? undefined : `there is no ${String(value)}`;
    const example = from[0]?.label ?? 'NAME';
    if (!terminal) return refuse(name, problem, { asks, example });
    if (problem) say(`--${name}: ${problem}`);
    const earlier = value === undefined ? from.find(({ label }) => label === answers.get(name)) : undefined;
    const chosen = earlier ?? (await pickFromList({ name, asks, from, initial: preselected?.value }, terminal));
    if (earlier) say(`${asks} ${earlier.label}, as before`);
    answers.keep(name, chosen.label);
    return chosen.value;
  }

  async function pickFromList<T>(
    { asks, from, initial }: InitChoice<T>,
    screen: TerminalStreams,
  ): Promise<InitChoice<T>['from'][number]> {
    const preselected = from.findIndex(({ value }) => value === initial) + 1;
    let shown = from;
    for (;;) {
      const width = Math.max(...shown.map(({ label }) => label.length));
      const rows = shown.slice(0, MAX_ROWS).map(({ label, hint }) => {
        const number = String(from.findIndex((choice) => choice.label === label) + 1).padStart(3);
        return `${number}  ${hint ? `${label.padEnd(width)}  ${hint}` : label}`;
      });
      if (shown.length > MAX_ROWS) rows.push(`     and ${shown.length - MAX_ROWS} more: type a part of the name`);
      say(['', ...rows].join('\n'));
      const typed = (
        await readTerminalAnswer(screen, `${asks} Number or name${preselected ? ` (Enter for ${preselected})` : ''}: `)
      ).trim();
      const defaultChoice = from[preselected - 1];
      if (typed === '' && defaultChoice) return defaultChoice;
      const matches = matchingChoices(typed, from);
      const [first] = matches;
      if (first && matches.length === 1) return first;
      if (matches.length === 0) say(`There is no ${typed || 'answer'} in this list.`);
      shown = matches.length === 0 ? from : matches;
    }
  }

  return {
    say,
    text: (question) => answer(question, false),
    secret: (question) => answer(question, true),
    choose,
    async confirm({ name, asks, initial }) {
      const value = flagValue(name);
      if (value !== undefined) return value === true || /^y/i.test(String(value));
      if (!terminal) return initial;
      const earlier = answers.get(name);
      if (earlier !== undefined) return earlier === 'yes';
      for (;;) {
        const typed = (await readTerminalAnswer(terminal, `\n${asks} (${initial ? 'Y/n' : 'y/N'}): `)).trim();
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
const MAX_ROWS = 15;

/** A choice is meant by its number, its whole name, or a part of its name. */
function matchingChoices<T>(typed: string, from: InitChoice<T>['from']): InitChoice<T>['from'] {
  const needle = typed.trim().toLowerCase().replace(/^[#@]/, '');
  const byNumber = /^\d{1,4}$/.test(needle) ? from[Number(needle) - 1] : undefined;
  if (byNumber) return [byNumber];
  const nameOf = ({ label }: { label: string }) => label.toLowerCase().replace(/^[#@]/, '');
  const exactMatches = from.filter(
    (choice) => nameOf(choice) === needle || String(choice.value).toLowerCase() === needle,
  );
  return needle === '' || exactMatches.length === 1
    ? exactMatches
    : from.filter((choice) => nameOf(choice).includes(needle));
}

function readSecretFile(flag: string, file: string): string {
  try {
    return readFileSync(file, 'utf8').trim();
  } catch (error) {
    return fail('bad-input', {
      what: 'The set-up is not finished',
      why: `--${flag}: ${describeFileError(file, error)}`,
      next: 'write the secret into a file that only you can read, and name that file',
    });
  }
}

function refuse(
  flag: string,
  inputProblem: string | undefined,
  { asks, example }: Pick<InitQuestion, 'asks' | 'example'>,
): never {
  const why = inputProblem === undefined ? `--${flag} is missing: ${asks}` : `--${flag}: ${inputProblem}`;
  const placeholder = flag.endsWith('-file') ? 'FILE' : (example ?? 'VALUE');
  return fail('bad-input', {
    what: 'The set-up is not finished',
    why,
    next: `add --${flag} ${placeholder}, or type this at a terminal, which asks: ${howToCall('init')}`,
  });
}
