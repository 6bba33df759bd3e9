import type { Card, CardText } from '../core/chat/card.ts';
import type { Command } from '../core/commands/command.ts';
import { takesSetTime } from '../core/commands/command.ts';
import { cardTextAsString } from '../core/text/card-text.ts';
import { isBlock } from '../core/text/folded.ts';
import { splitAtQuotes } from '../core/text/parts.ts';

/**
 * Cards are written as if there were one cluster. Where there are several, numbers and names repeat, so this file adds
 * the cluster to their titles and to the commands that they suggest.
 */

type Commands = ReadonlyMap<string, Command>;

export function withClusterInTitle<C extends Card>(card: C, cluster: string): C {
  const words = card.title.split(/[\s,:?()]+/);
  const isNamed = words.some((word, index) => word === cluster && words[index - 1]?.toLowerCase() === 'cluster');
  // A card about several clusters belongs to one of them only for the records.
  return isNamed || words.includes('clusters') ? card : { ...card, title: `${card.title} · cluster ${cluster}` };
}

/** `root` is what stands before a command in the texts that do not write `{root}`. */
export function withClusterInCommands<C extends Card>(card: C, cluster: string, commands: Commands, root?: string): C {
  return withOptionInCommands(card, { name: 'cluster', value: cluster }, commands, root);
}

interface AddedOption {
  readonly name: 'cluster' | 'at';
  readonly value: string;
}

/** Adds the option to each suggested command that takes it and lacks it. */
export function withOptionInCommands<C extends Card>(
  card: C,
  added: AddedOption,
  commands: Commands,
  root?: string,
): C {
  const starts = new RegExp(`(?=\\{root\\}${root ? `|(?<![^\\s(])${root.replace(/[^\w ]/g, '\\$&')}` : ''})`);
  const inWords = (words: string) =>
    splitAtQuotes(words)
      .flatMap((part) => (typeof part === 'string' ? part.split(starts) : cardTextAsString([part])))
      .map((piece) => {
        const prefix = ['{root}', root].find((one) => one !== undefined && piece.startsWith(one));
        if (prefix === undefined) return piece;
        return prefix + addOption(piece.slice(prefix.length), added, commands, prefix === '/');
      })
      .join('');
  const inText = (text: CardText): CardText => {
    if (typeof text === 'string') return inWords(text);
    return text.map((part) => {
      if (typeof part === 'string') return inWords(part);
      return 'says' in part && !('isQuoted' in part) && !isBlock(part) ? { ...part, says: inWords(part.says) } : part;
    });
  };
  const { details, facts, footer, hints, lines } = card;
  return {
    ...card,
    ...(lines && { lines: lines.map(inText) }),
    ...(facts && { facts: facts.map((fact) => ({ ...fact, value: inText(fact.value) })) }),
    ...(details && { details: details.map(inText) }),
    ...(hints && { hints: hints.map(inText) }),
    ...(footer && { footer: inWords(footer) }),
  };
}

const WORD_END = String.raw`(?=[.,;:!?)]*(?:\s|$))`;
const NAME = new RegExp(`^([a-z0-9-]+)(?: ([a-z0-9-]+))?${WORD_END}`);
const FIRST_WORD = new RegExp(`^([a-z0-9-]+)${WORD_END}`);
const OPTION = new RegExp(String.raw`^ ([a-z][a-z0-9-]*):("[^"]*"|[^\s"']+?)${WORD_END}`);
/** A word with a digit is a vmid or the name of a node, and no part of the sentence. */
const NUMBERED_WORD = new RegExp(String.raw`^ [\w-]*\d[\w-]*${WORD_END}`);

/** `text` begins with a command and may go on as a sentence. The option is put behind all that is certainly its options. */
function addOption(text: string, added: AddedOption, commands: Commands, mayBePath: boolean): string {
  const [twoWords = ''] = NAME.exec(text) ?? [];
  const [firstWord = ''] = FIRST_WORD.exec(text) ?? [];
  const name = commands.has(twoWords) ? twoWords : firstWord;
  const command = commands.get(name) ?? commands.get(`ct ${name}`);
  if (!command || command.needsCluster === false || new RegExp(`\\s${added.name}:\\S`).test(text)) return text;
  if (added.name === 'at' && !takesSetTime(command)) return text;
  let end = name.length;
  const firstSlot = command.options[command.positional?.[0] ?? ''];
  if (firstSlot?.completes === 'cluster' && text.startsWith(` ${added.value}`, end)) return text;
  if (firstSlot && !firstSlot.takes) end += NUMBERED_WORD.exec(text.slice(end))?.[0].length ?? 0;
  for (let found = OPTION.exec(text.slice(end)); found; found = OPTION.exec(text.slice(end))) {
    const [typed, option = '', value = ''] = found;
    const mayGoOn = !value.startsWith('"') && /^ [\w/]+(?![\w/:-])/.test(text.slice(end + typed.length));
    if (mayGoOn && command.options[option]?.takes) break;
    end += typed.length;
  }
  // On Discord, the folder `/restore` looks like a command.
  if (mayBePath && end === name.length && !commands.has(name)) return text;
  return `${text.slice(0, end)} ${added.name}:${added.value}${text.slice(end)}`;
}
