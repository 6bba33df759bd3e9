import type { CardText, CardTextPart } from '../core/chat/card.ts';
import type { Command } from '../core/commands/command.ts';
import { asCode, cardTextParts, ROOT_PLACEHOLDER } from '../core/text/card-text.ts';
import { isQuote, joinText, splitAtQuotes } from '../core/text/parts.ts';

/**
 * Released formats hold plain strings: plans, notes, older alerts, policies and the answers of node programs. Where a
 * command in them ends has to be guessed. Only `untyped` texts get here; all others use `asCode` or `commandText`.
 */

export type FindCommand = (name: string) => Pick<Command, 'options' | 'positional' | 'shortFor'> | undefined;

export function markCommands(text: CardText, root: string, find: FindCommand): CardText {
  const joined = cardTextParts(joinText(cardTextParts(text).map(asSearched), ''));
  const parts = joined.flatMap((part) => (typeof part === 'string' ? splitAtQuotes(part) : [part]));
  return joinText(
    parts.flatMap((part) => (typeof part === 'string' ? splitAtCommands(part, root, find) : [part])),
    '',
  );
}

/** A guest or node may be the value of a command before it, so it joins the words around it. Quotes are not searched. */
function asSearched(part: CardTextPart): CardTextPart {
  if (typeof part === 'string' || 'at' in part || 'to' in part || 'opens' in part) return part;
  return isQuote(part) || 'isBold' in part || 'isCode' in part || 'isPlanFile' in part ? part : part.says;
}

const PROGRAMS =
  `bascule pct qm pveam pvecm pvenode pvesh pvesm pvesr pveum ha-manager proxmox-boot-tool lxc-stop zfs zpool
  proxmox-backup-manager ceph apt ssh-keygen systemctl journalctl smartctl timedatectl`.replace(/\s+/g, '|');
/** A program counts only where a sentence introduces a line to type. */
const START = new RegExp(
  String.raw`${ROOT_PLACEHOLDER}|(?<![^\s(])/|(?<=(?::|\b(?:[Rr]un|[Tt]ype|with|then|check|see)) )(${PROGRAMS})(?= [a-z-])`,
  'gu',
);

function splitAtCommands(text: string, root: string, find: FindCommand): CardTextPart[] {
  const parts: CardTextPart[] = [];
  let end = 0;
  for (const { 1: program, index } of text.matchAll(START)) {
    if (index < end) continue;
    const rest = text.slice(index);
    const command = program ? leadingShellLine(rest) : leadingCommand(rest, root, find);
    if (command === undefined) continue;
    parts.push(text.slice(end, index), ...asCode(command));
    end = index + command.length;
  }
  return [...parts, text.slice(end)];
}

const WORD = /(?:"(?:[^"\\]|\\.)*"|'[^']*'|[^\s"'(·])+(?: |$)/y;
const PUNCTUATION = /[.,;:!?)]$/;
const MAX_WORDS = 40;

/** Returns the words up to the end of the clause, without its punctuation. */
function clauseWords(text: string): string[] {
  const pattern = new RegExp(WORD);
  const words: string[] = [];
  for (let found = pattern.exec(text); found && words.length < MAX_WORDS; found = pattern.exec(text)) {
    const typed = found[0].trimEnd();
    let word = typed;
    while (PUNCTUATION.test(word)) word = word.slice(0, -1);
    if (word !== '') words.push(word);
    if (word !== typed) break;
  }
  return words;
}

/** A sentence goes on behind a command with one of these words. */
const SENTENCE_WORDS = new Set(
  `after afterwards again and as at before but by can first for from has if in instead is it later no now on once or still
   that the them then there to until was when which while will with also adds brings checks clones creates does ends
   explains fails failed forces gives lists makes move moves opens removes restarts restores resumes says shows starts stops
   tells undoes works`.split(/\s+/),
);

const isPlainWord = (word: string): boolean => /^[A-Za-z][a-z’']*$/.test(word);

const NEXT_PROGRAM = new RegExp(`^; (?:${PROGRAMS}) `);

/** Commands that a semicolon joins are one line, since half of it would do only half the work. */
function leadingShellLine(text: string): string | undefined {
  let line = leadingShellCommand(text);
  while (line !== undefined && NEXT_PROGRAM.test(text.slice(line.length))) {
    const next = leadingShellCommand(text.slice(`${line}; `.length));
    if (next === undefined) break;
    line += `; ${next}`;
  }
  return line;
}

function leadingShellCommand(text: string): string | undefined {
  const words = clauseWords(text);
  const end = words.findIndex((word) => SENTENCE_WORDS.has(word));
  const typed = end < 0 ? words : words.slice(0, end);
  return typed.length > 1 ? typed.join(' ') : undefined;
}

function leadingCommand(text: string, root: string, find: FindCommand): string | undefined {
  const prefix = ['{root}', root].find((one) => text.startsWith(one));
  if (prefix === undefined) return undefined;
  const words = clauseWords(text.slice(prefix.length));
  const nameLength = words.length > 1 && find(words.slice(0, 2).join(' ')) ? 2 : 1;
  const command = find(words.slice(0, nameLength).join(' '));
  if (!command) return undefined;
  const { options, positional = [], shortFor } = command;
  // The name of a command, which `help` takes, has up to two words.
  let slots = positional.length + positional.filter((name) => options[name]?.completes === 'command').length;
  let end = nameLength;
  for (const word of words.slice(nameLength)) {
    const isNext = word.startsWith('{root}') || (root !== '/' && word === root.trim());
    if (isNext || (isPlainWord(word) && (slots <= 0 || SENTENCE_WORDS.has(word)))) break;
    if (!word.startsWith('cluster:')) slots = /^[a-z-]+:/.test(word) ? 0 : slots - 1;
    end += 1;
  }
  // On Discord, the folder `/restore` looks like a command.
  if (prefix === '/' && shortFor && end === 1) return undefined;
  return prefix + words.slice(0, end).join(' ');
}
