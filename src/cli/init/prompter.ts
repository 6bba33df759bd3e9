import { readFileSync } from 'node:fs';
import { fail } from '../../core/failure.ts';
import { describeFileError } from '../../core/text/file-problem.ts';
import { howToCall } from '../how-to-call.ts';
import { AnswerTrail } from './answer-trail.ts';
import type { InitValues } from './flags.ts';
import type { SavedAnswers } from './saved-answers.ts';
import type { TerminalStreams } from './terminal-input.ts';
import { askUntilValid, askYesOrNo, matchingChoices, pickFromList } from './terminal-questions.ts';
import type { InitChoice, InitQuestion, Prompter } from './types.ts';

export interface PrompterOptions {
  readonly flags: InitValues;
  /** The name of each flag that answers a question is put here. */
  readonly usedFlags?: Set<string>;
  readonly say: (text: string) => void;
  /** A script gives its secrets here, such as PVE_TOKEN for the question pve-token. */
  readonly env: NodeJS.ProcessEnv;
  /** Without a terminal there is nobody to ask. */
  readonly terminal?: TerminalStreams;
  /** These answers were given before somebody stopped. Secrets are not among them. */
  readonly answers: Pick<SavedAnswers, 'get' | 'keep' | 'forget'>;
}

type PrompterParts = PrompterOptions & { readonly trail: AnswerTrail };

/** Takes the answers from flags, and asks for the others if somebody is at a terminal. */
export function createPrompter(given: PrompterOptions, trail = new AnswerTrail()): Prompter {
  // On the way back to a question, what stood before it is not shown a second time.
  const say = (text: string) => {
    if (!trail.isRepeating) given.say(text);
  };
  const options = { ...given, say, trail };
  return {
    say,
    text: (question) => obtainAnswer(question, false, options),
    secret: (question) => obtainAnswer(question, true, options),
    choose: (choice) => obtainChoice(choice, options),
    confirm: (question) => obtainConfirmation(question, options),
  };
}

function takeFlag({ flags, usedFlags }: PrompterOptions, name: string): string | boolean | undefined {
  const value = (flags as Record<string, string | boolean>)[name];
  if (value !== undefined) usedFlags?.add(name);
  return value;
}

/** The flag of a secret names a file, not the secret itself. */
const flagOf = ({ name }: InitQuestion, isSecret: boolean): string => (isSecret ? `${name}-file` : name);

/** A script answers with a flag. Without a terminal, a secret may also come from the environment. */
function scriptedAnswer(question: InitQuestion, isSecret: boolean, options: PrompterParts): string | undefined {
  const flag = flagOf(question, isSecret);
  const value = takeFlag(options, flag);
  if (typeof value === 'string') return isSecret ? readSecretFile(flag, value) : value.trim();
  if (isSecret && !options.terminal) return options.env[question.name.toUpperCase().replaceAll('-', '_')];
  return undefined;
}

async function obtainAnswer(question: InitQuestion, isSecret: boolean, options: PrompterParts): Promise<string> {
  const { say, terminal, answers, trail } = options;
  const { name, asks } = question;
  const isRemembered = !isSecret && !question.canBeLeft;
  const flag = flagOf(question, isSecret);
  const scripted = scriptedAnswer(question, isSecret, options);
  if (scripted !== undefined) {
    const problem = await question.check(scripted, true);
    if (problem === undefined) {
      // Whoever corrects an answer with its flag has it corrected for the next time, too.
      if (terminal && isRemembered) answers.keep(name, question.remember ?? scripted, asks);
      return scripted;
    }
    if (!terminal) return refuse(flag, problem, question);
    say(`--${flag}: ${problem}`);
  }
  if (!terminal) return question.initial ?? refuse(flag, undefined, question);
  const earlier = await reuseEarlierAnswer(question, scripted === undefined && !isSecret, options);
  const answer = earlier ?? (await askUntilValid(question, isSecret, { terminal, say, trail }));
  trail.add(name, question.remember ?? answer);
  if (isRemembered) answers.keep(name, question.remember ?? answer, asks);
  return answer;
}

/** A saved answer no longer counts once somebody has taken it back. */
function savedAnswer(name: string, { answers, trail }: PrompterParts): string | undefined {
  return trail.formerAnswer(name) === undefined ? answers.get(name) : undefined;
}

/** An answer from before somebody stopped or went back is taken again only if it still passes the check. */
async function reuseEarlierAnswer(question: InitQuestion, mayBeSaved: boolean, options: PrompterParts) {
  const { say, trail } = options;
  const repeated = trail.takeRepeated(question.name);
  if (repeated === '' && question.canBeLeft) return repeated;
  if (repeated !== undefined) return (await question.check(repeated, true)) === undefined ? repeated : undefined;
  const saved = mayBeSaved ? savedAnswer(question.name, options) : undefined;
  if (saved === undefined) return undefined;
  const problem = await question.check(saved, true);
  if (problem === undefined) {
    say(`${question.asks}: ${saved}, as before`);
    return saved;
  }
  if (problem) say(`You answered ${saved} before. ${problem}`);
  return undefined;
}

async function obtainChoice<T>(choice: InitChoice<T>, options: PrompterParts): Promise<T> {
  const { name, asks, from, initial } = choice;
  const { say, terminal, answers, trail } = options;
  const given = takeFlag(options, name);
  if (typeof given === 'string') {
    const [match, ambiguous] = matchingChoices(given, from, !choice.confirmsPart);
    if (match && !ambiguous) return match.value;
  }
  const preselected = from.length === 1 ? from[0] : from.find(({ value }) => value === initial);
  if (!terminal && given === undefined && preselected) return preselected.value;
  const problem = given === undefined ? undefined : `there is no ${String(given)}`;
  if (!terminal) return refuse(name, problem, { asks, example: from[0]?.label ?? 'NAME' });
  if (problem) say(`--${name}: ${problem}`);
  const labelled = (label: string | undefined) => from.find((entry) => entry.label === label);
  const saved = given === undefined ? labelled(savedAnswer(name, options)) : undefined;
  if (saved) say(`${asks} ${saved.label}, as before`);
  const forEnter = labelled(trail.formerAnswer(name)) ?? preselected;
  const chosen =
    labelled(trail.takeRepeated(name)) ??
    saved ??
    (await pickFromList({ ...choice, initial: forEnter?.value }, { terminal, say, trail }));
  trail.add(name, chosen.label);
  answers.keep(name, chosen.label, asks);
  return chosen.value;
}

async function obtainConfirmation(
  { name, asks, initial, onlyByFlag }: Parameters<Prompter['confirm']>[0],
  options: PrompterParts,
): Promise<boolean> {
  const { say, terminal, answers, trail } = options;
  const given = takeFlag(options, name);
  if (given !== undefined) {
    const isYes = given === true || /^y/i.test(String(given));
    if (terminal && !onlyByFlag) answers.keep(name, yesOrNo(isYes), asks);
    return isYes;
  }
  if (!terminal || onlyByFlag) return initial;
  const saved = savedAnswer(name, options);
  if (saved !== undefined) say(`${asks} ${saved}, as before`);
  const forEnter = (trail.formerAnswer(name) ?? yesOrNo(initial)) === 'yes';
  const answer =
    trail.takeRepeated(name) ?? saved ?? yesOrNo(await askYesOrNo(asks, forEnter, { terminal, say, trail }));
  trail.add(name, answer);
  answers.keep(name, answer, asks);
  return answer === 'yes';
}

const yesOrNo = (isYes: boolean): string => (isYes ? 'yes' : 'no');

export function readSecretFile(flag: string, file: string): string {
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
