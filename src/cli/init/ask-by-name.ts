import { fail } from '../../core/failure.ts';
import { explainInitError } from './proxmox.ts';
import type { InitQuestion, Prompter } from './types.ts';

/** People know a person or channel by its name, and the config knows it by its id. */
export interface NamedChatEntity {
  readonly id: string;
  readonly name: string;
  /** This shorter name is unique, such as `alice`. */
  readonly handle?: string;
}

export interface NameQuestion<T extends NamedChatEntity>
  extends Pick<InitQuestion, 'name' | 'asks' | 'help' | 'example' | 'initial'> {
  /** This stands before a name: `#` or `@`. */
  readonly sign: string;
  /** Finds the candidates for what was typed. It runs for each answer, since people add what is missing meanwhile. */
  find(typed: string): Promise<readonly T[]>;
  /** This sentence says what to do when nothing has that name. */
  readonly absent: string;
  /** Says in a sentence why the match cannot be taken, or resolves undefined if it can. */
  fits?(found: T): Promise<string | undefined>;
}

const MAX_SHOWN = 10;

/** Asks until exactly one is meant: its whole name, or a part that no other has. */
export async function askByName<T extends NamedChatEntity>(prompter: Prompter, question: NameQuestion<T>): Promise<T> {
  const { sign, find, absent, fits, ...asked } = question;
  let chosen: T | undefined;
  const tryName = async (typed: string): Promise<string | undefined> => {
    const found = bestMatches(typed, await find(typed));
    const [first] = found;
    if (!first) return `There is no ${sign}${withoutSign(typed)}. ${absent}`;
    if (found.length > 1)
      return `${found.length} have this name or a part of it: ${listNames(found, sign)}. Type more of it.`;
    const problem = await fits?.(first);
    if (problem === undefined) chosen = first;
    return problem;
  };
  const check = (typed: string) => tryName(typed).catch(explainInitError);
  const typed = await prompter.text({ ...asked, check });
  let why = '';
  // A default that was taken without a terminal has not been checked yet.
  if (!chosen) why = (await check(typed)) ?? typed;
  return chosen ?? fail('bad-input', { what: 'The set-up is not finished', why, next: `add --${question.name} NAME` });
}

const withoutSign = (typed: string): string => typed.trim().replace(/^[#@]/, '');

export function bestMatches<T extends NamedChatEntity>(typed: string, candidates: readonly T[]): readonly T[] {
  const text = withoutSign(typed).toLowerCase();
  const exactMatches = (fieldOf: (candidate: T) => string | undefined) =>
    candidates.filter((candidate) => fieldOf(candidate)?.toLowerCase() === text);
  for (const matches of [
    exactMatches(({ id }) => id),
    exactMatches(({ handle }) => handle),
    exactMatches(({ name }) => name),
  ])
    if (matches.length > 0) return matches;
  return candidates.filter(({ name, handle = '' }) => `${name}\n${handle}`.toLowerCase().includes(text));
}

function listNames(found: readonly NamedChatEntity[], sign: string): string {
  const names = found.slice(0, MAX_SHOWN).map(({ name, handle }) => {
    if (handle === undefined) return `${sign}${name}`;
    return `${name} (${sign}${handle})`;
  });
  if (found.length > MAX_SHOWN) names.push('…');
  return names.join(', ');
}
