import { isGuestSelection } from '../../core/commands/guest-selection.ts';
import { Failed } from '../../core/failure.ts';
import { checkOptions, parseCommandText } from '../parse.ts';
import { CLUSTER_OPTION, commandNamed } from '../registry.ts';
import { tokenizeCommand } from '../tokens.ts';
import { ownOptionName } from '../unknown-option.ts';
import type { Lexicon } from './lexicon.ts';
import type { Reading } from './readings.ts';
import { guestNamed, hasMisplacedWord, type Names } from './words.ts';

/** Reads a command that lacks only colons, such as `set wiki onboot no`. The parser does it, so no value can change. */
export function readWithColons(text: string, { fillers, registry }: Lexicon, names: Names): Reading | undefined {
  const tokens = tokenizeCommand(text);
  const typed = tokens.map(({ from, to }) => text.slice(from, to).toLowerCase());
  const long = commandNamed(registry, typed.slice(0, 2).join(' '));
  const { options = {} } = long ?? commandNamed(registry, typed[0] ?? '') ?? {};
  const labels: string[] = [];
  let line = text;
  for (let at = long ? 2 : 1; at < tokens.length - 1; at += 1) {
    const [word = '', value = ''] = typed.slice(at);
    const label = ownOptionName({ options }, word);
    const { name = '', quoted, to } = tokens[at]!;
    if (options[ownOptionName({ options }, name)]?.takes === 'line' && !quoted) break;
    // In `from backup` and `tags to web`, the second word is no value.
    const isProse = /^(?:from|to)$/.test(word) || (fillers.has(value) && !/^(?:on|all|me)$/.test(value));
    if (isProse || guestNamed(word, names.guests) || !(Object.hasOwn(options, label) || word === CLUSTER_OPTION))
      continue;
    line = `${line.slice(0, to)}:${text.slice(to + 1)}`;
    labels.push(label);
    at += 1;
  }
  if (labels.length === 0) return undefined;
  try {
    const parsed = parseCommandText(line, registry, () => undefined, '');
    checkOptions(parsed, '');
    const isBare = ([name, value]: [string, string]) =>
      !labels.includes(name) && !tokens.some((token) => token.name === name) && !isGuestSelection(value);
    const bare = Object.fromEntries(Object.entries(parsed.options).filter(isBare));
    if (hasMisplacedWord({ ...parsed, options: bare }, names)) return undefined;
    // In `notes moved to pool web`, the pool may be a part of the text.
    const isGuess = labels.slice(0, -1).some((name) => options[name]?.takes === 'line');
    const order = [...Object.keys(options), CLUSTER_OPTION];
    const sorted = Object.entries(parsed.options).sort(([a], [b]) => order.indexOf(a) - order.indexOf(b));
    return { ...parsed, options: Object.fromEntries(sorted), unused: [], isProposal: false, isGuess, cost: 0 };
  } catch (error) {
    if (error instanceof Failed) return undefined;
    throw error;
  }
}
