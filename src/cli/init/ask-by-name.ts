import { fail } from '../../core/failure.ts';
import { explainInitError } from './proxmox-questions.ts';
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

/** Asks until exactly one is meant. A part of a name needs a yes: a hidden #ops must not become the public #devops. */
export async function askByName<T extends NamedChatEntity>(prompter: Prompter, question: NameQuestion<T>): Promise<T> {
  const { sign, find, absent, fits, ...asked } = question;
  let chosen: T | undefined;
  let proposed: string | undefined;
  let confirmed: string | undefined;
  const tryName = async (answer: string, isFlag: boolean): Promise<string | undefined> => {
    const isDeclined = proposed !== undefined && /^no?$/i.test(answer);
    confirmed = /^y(es)?$/i.test(answer) ? proposed : undefined;
    proposed = undefined;
    if (isDeclined) return absent;
    const typed = confirmed ?? answer;
    const candidates = await find(typed);
    const exact = exactMatches(typed, candidates);
    const found = exact.length > 0 ? exact : partialMatches(typed, candidates);
    const [first] = found;
    const missing = `There is no ${sign}${withoutSign(typed)}. ${absent}`;
    if (!first) return missing;
    if (exact.length > 1) return `${found.length} have this name: ${listNames(found, sign)}. Type another, or its id.`;
    if (found.length > 1)
      return `${missing}\n${found.length} have this name or a part of it: ${listNames(found, sign)}.`;
    if (exact.length === 0 && !(isFlag && isFirstName(typed, first))) {
      if (!isFlag) proposed = `${sign}${first.handle ?? first.name}`;
      return `${missing}\nIf you mean ${listNames(found, sign)}, ${isFlag ? 'write that name in full' : 'type yes'}.`;
    }
    const problem = await fits?.(first);
    if (problem === undefined) chosen = first;
    return problem;
  };
  const check = (typed: string, isFlag: boolean) => tryName(typed, isFlag).catch(explainInitError);
  const typed = await prompter.text({
    ...asked,
    check,
    get remember() {
      return confirmed;
    },
  });
  let why = '';
  // A default that was taken without a terminal has not been checked yet.
  if (!chosen) why = (await check(typed, true)) ?? typed;
  return chosen ?? fail('bad-input', { what: 'The set-up is not finished', why, next: `add --${question.name} NAME` });
}

const withoutSign = (typed: string): string => typed.trim().replace(/^[#@]/, '');

/** Scripts name a person by the first name, and nobody is there to confirm it. Only people have a handle. */
const isFirstName = (typed: string, { handle, name }: NamedChatEntity): boolean =>
  handle !== undefined && name.toLowerCase().startsWith(`${withoutSign(typed).toLowerCase()} `);

export function exactMatches<T extends NamedChatEntity>(typed: string, candidates: readonly T[]): readonly T[] {
  const text = withoutSign(typed).toLowerCase();
  const byField = (['id', 'handle', 'name'] as const).map((field) =>
    candidates.filter((candidate) => candidate[field]?.toLowerCase() === text),
  );
  return byField.find((matches) => matches.length > 0) ?? [];
}

const partialMatches = <T extends NamedChatEntity>(typed: string, candidates: readonly T[]): readonly T[] =>
  candidates.filter(({ name, handle = '' }) =>
    `${name}\n${handle}`.toLowerCase().includes(withoutSign(typed).toLowerCase()),
  );

function listNames(found: readonly NamedChatEntity[], sign: string): string {
  const names = found.slice(0, MAX_SHOWN).map(({ name, handle }) => {
    if (handle === undefined) return `${sign}${name}`;
    return `${name} (${sign}${handle})`;
  });
  if (found.length > MAX_SHOWN) names.push('…');
  return names.join(', ');
}
