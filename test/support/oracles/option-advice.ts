import { commands } from '../../../handlers/index.ts';
import { ownOptionName } from '../../../src/commands/unknown-option.ts';
import type { Command } from '../../../src/core/commands/command.ts';
import type { PlainFailure } from '../../../src/core/failure.ts';
import type { NewAuditEntry, Store } from '../../../src/core/store/store.ts';

/** Advice such as `add down:yes` or `leave from: out` speaks of the line that was typed, and must fit it. */

const OPTION_NAMES = new Set(commands.flatMap(({ options }) => Object.keys(options)));
/** The parser adds these to the commands that they fit. */
for (const name of ['cluster', 'at', 'reason', 'except', 'tag', 'pool']) OPTION_NAMES.delete(name);

/** The options of a whole command belong to that. */
const WHOLE_COMMAND =
  /(?:\{root\}|\/pve )[\w-]+(?: [a-z]+(?![\w:]))?(?: (?:…|[\w,-]*\d\S*|[a-z0-9]+:(?:"[^"]*"|\S*)))*/g;
/** Before a space, a colon is more often punctuation. */
const OPTION = /(?<=^|[\s(])([a-z0-9]+):(?=\S|$| out\b| or\b| and\b)/g;
const LEFT_OUT = /\bleave ([^.;]*?:\S*) out\b|\b(?:leave out|without) ((?:[a-z0-9]+:\S*(?: and | or | )?)+)/g;

const optionsIn = (text: string): readonly string[] =>
  [...text.matchAll(OPTION)].map(([, name = '']) => name).filter((name) => OPTION_NAMES.has(name));

/** Says what is wrong with the advice of a refusal. `typed` names the options that were given. */
export function misfitAdvice(
  { next, details = [] }: Pick<PlainFailure, 'next' | 'details'>,
  command: Pick<Command, 'name' | 'options'>,
  typed: readonly string[],
): readonly string[] {
  const advice = [next, ...details];
  const own = (name: string) => ownOptionName(command, name);
  const wasTyped = (name: string) => typed.map(own).includes(own(name));
  return advice.flatMap((sentence) => {
    const prose = sentence.replaceAll(WHOLE_COMMAND, 'COMMAND');
    const lacking = optionsIn(prose).filter((name) => !Object.hasOwn(command.options, own(name)));
    const leftOut = [...prose.matchAll(LEFT_OUT)].map(([, one, several]) => optionsIn(one ?? several ?? ''));
    const untyped = leftOut.filter((names) => names.length > 0 && !names.some(wasTyped));
    return [
      ...lacking.map((name) => `${command.name} has no option ${name}:, but advises “${sentence}”`),
      ...untyped.map((names) => `${command.name} was typed without ${names.join(':, ')}:, but advises “${sentence}”`),
    ];
  });
}

/** Adds each refusal of a plan to the list, since the store may be closed or broken when the test ends. */
export function collectRefusals(store: Pick<Store, 'audit'>, refusals: NewAuditEntry[]): void {
  const audit = store.audit.bind(store);
  store.audit = (entries) => {
    refusals.push(...entries.filter(({ kind, body }) => kind === 'not-planned' && body['failure']));
    return audit(entries);
  };
}

/** A short form that named no guest is no command of the list, and has no options of its own. */
export function misfitAdviceInAudit({ body }: NewAuditEntry, all: readonly Command[]): readonly string[] {
  const command = all.find(({ name }) => name === body['command']);
  const typed = Object.keys(body['options'] ?? {});
  return command ? misfitAdvice(body['failure'] as unknown as PlainFailure, command, typed) : [];
}
