import { distance } from 'fastest-levenshtein';
import type { CardText } from '../core/chat/card.ts';
import { type Command, shownCommandName } from '../core/commands/command.ts';
import { isGroupKind } from '../core/commands/guest-selection.ts';
import { fail, refusingAs } from '../core/failure.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { WAS_NOT_RUN } from '../core/text/common-words.ts';
import { takesGuestList } from './guest-lists.ts';
import { CLUSTER_OPTION } from './registry.ts';
import { NO_SET_TIME } from './time-words.ts';

/**
 * The candidate that is close enough to be meant: at most a third of its letters differ. Unlike the search in
 * core/text/closest-match.ts, it counts two swapped letters as two typos.
 */
export function nearestName(typed: string, candidates: readonly string[]): string | undefined {
  let best: string | undefined;
  let bestDistance = Number.POSITIVE_INFINITY;
  for (const candidate of candidates) {
    const typos = distance(typed, candidate);
    const allowedTypos = Math.max(1, Math.floor(candidate.length / 3));
    if (typos < bestDistance && typos <= allowedTypos) {
      best = candidate;
      bestDistance = typos;
    }
  }
  return best;
}

/** The one candidate that begins or ends with the typed word: `host` and `name` both find `hostname`. */
function onlyPartialMatch(typed: string, candidates: readonly string[]): string | undefined {
  if (typed.length < 2) return undefined;
  const matches = candidates.filter((candidate) => candidate.startsWith(typed) || candidate.endsWith(typed));
  return matches.length === 1 ? matches[0] : undefined;
}

/** Past the parser, an option has only the name under which its command declares it. */
export function ownOptionName({ options }: Pick<Command, 'options'>, typed: string): string {
  if (Object.hasOwn(options, typed)) return typed;
  return Object.entries(options).find(([, one]) => one.alsoNamed === typed || one.formerly === typed)?.[0] ?? typed;
}

/** Throws Failed with the nearest name when the command has no such option. */
export function assertOptionExists(command: Command, name: string, root: string): void {
  if (Object.hasOwn(command.options, name) || name === CLUSTER_OPTION) return;
  const isSetTime = name === 'at' && 'plan' in command;
  const what = `${shownCommandName(command)} ${WAS_NOT_RUN}: it has no option ${name}:`;
  refusingAs(what, () => command.refuseOption?.(name));
  fail('bad-input', {
    what,
    why: isSetTime ? NO_SET_TIME : '',
    next: isSetTime ? 'ask for it when it is due' : adviceForUnknownOption(command, name, root),
  });
}

function adviceForUnknownOption(command: Command, typed: string, root: string): CardText {
  const names = Object.keys(command.options);
  const suggestion = nearestName(typed, names) ?? onlyPartialMatch(typed, names);
  if (suggestion) return `did you mean ${suggestion}:?`;
  if (isGroupKind(typed) && takesGuestList(command))
    return `to select guests, write one list with commas: vmid:NAME,${typed}:NAME`;
  if (names.length === 0) return cardText`it has no options: ${asCode(`${root}${shownCommandName(command)}`)}`;
  return `its options are ${names.map((name) => `${name}:`).join(' ')}`;
}
