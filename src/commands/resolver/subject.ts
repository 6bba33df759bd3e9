import type { ParsedCommand } from '../parse.ts';
import { isUnknown, namesSomething, type Word } from './words.ts';

/** A reading may leave words out, but never the one that says what the line is about. */

type Reading = ParsedCommand & { readonly unused: readonly Word[]; readonly isGuess?: boolean };

const QUESTION_WORD = /^(?:what|whats|which|who|whos|whose|when|where|wheres|why)$/;
/** A noun follows these. After `what` and `who` comes a verb. */
const BEFORE_NOUN = /^(?:the|an?|any|my|our|which|is|are|check|show|list)$/;
const BEFORE_NAME = /^(?:of|for|on|to|from|in|at|about|is|was|does|did|has|can|me|vm|ct|container|guest|list|show)$/;

/** These endings belong to verbs, adjectives and adverbs. A name rarely has them unless it has a digit or hyphen too. */
export const isNoNoun = ({ lower }: Word): boolean => /^[a-z]{3,}(?:ly|ed|ing|est|ful|ous|ive|ble)$/.test(lower);

/** In `is the cluster split` and `are there checksum errors`, the unknown word names no guest. */
export function standsWhereNamesDo(word: Word, words: readonly Word[]): boolean {
  const at = words.indexOf(word);
  return at < 2 || !/^[a-z]+$/.test(word.text) || BEFORE_NAME.test(words[at - 1]?.lower ?? '');
}

export function dropsSubject(reading: Reading, words: readonly Word[]): boolean {
  const unused = reading.unused.filter(({ label, typed }) => label === undefined && /^[a-z]/i.test(typed));
  if (reading.command.risk === 'read') return unused.some((word) => isSubject(word, words, reading));
  const opening = words.find(({ isFiller, lower }) => !isFiller && lower !== 'whether');
  if (QUESTION_WORD.test(opening?.lower ?? '')) return true;
  // A word may be the value that the person is asked for, as a file's name is for its path.
  if (Object.values(reading.options).includes('')) return false;
  return unused.some((word) => standsBetweenVerbAndTarget(word, words, reading));
}

/** `check the temperature of pve1` is not answered by the card of the node, nor `garbage collection` by a typo. */
function isSubject(word: Word, words: readonly Word[], { isGuess, unused }: Reading): boolean {
  const at = words.indexOf(word);
  const [before, after] = [words[at - 1], words[at + 1]];
  if (before?.lower === 'the' && after?.lower === 'of' && !namesSomething(word)) return true;
  if (!isUnknown(word) || word.forms.length > 0 || isNoNoun(word)) return false;
  // Before a word that the reading has understood, it only narrows the subject, and the answer says so.
  const narrows = after !== undefined && !after.isFiller && !unused.includes(after);
  return isGuess === true || (BEFORE_NOUN.test(before?.lower ?? '') && !narrows);
}

/** `stop backing up wiki` and `restart networking on pve1` are not about the whole guest or node. */
function standsBetweenVerbAndTarget(word: Word, words: readonly Word[], { unused }: Reading): boolean {
  const verb = words.findIndex((one) => !one.isFiller && !unused.includes(one));
  const target = words.findIndex(({ guest, names }) => guest ?? names.node);
  const at = words.indexOf(word);
  return verb < at && at < target;
}
