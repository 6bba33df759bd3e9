import type { LexiconEntry, Slot } from './lexicon.ts';
import { isAmong, isNegation, type Word } from './words.ts';

/** Which words of a line went into which options, and which into none. */
interface Placed {
  readonly options: Readonly<Record<string, string>>;
  readonly taken: ReadonlyMap<Slot, readonly Word[]>;
  readonly free: ReadonlySet<Word>;
}

/** Whether a reading does what the line rules out: `guests not on pve2`, `better not reboot wiki`, `not now`. */
export function losesNegation(words: readonly Word[], placed: Placed, { command }: LexiconEntry): boolean {
  const { free, options, taken } = placed;
  const slotOf = (word: Word) => [...taken].find(([, span]) => span.includes(word))?.[0];
  const negations = words.filter(
    (word, n) => isNegation(word) || (word.lower === 'than' && words[n - 1]?.lower === 'other'),
  );
  return negations.some((negation) => {
    const own = slotOf(negation);
    // `without backup` becomes `backup:no`, but no snapshot is called `without`.
    if (own) return negation.lower !== 'no' && options[own.name] === negation.text;
    const negated = negatedWord(negation, words, placed);
    if (negated && slotOf(negated)) return true;
    // `not vms` must not list them, whereas `no vms on pve2?` asks whether there are any.
    if (negation.lower !== 'no' && /^(?:vm|ct|lxc|container)s$/.test(negated?.lower ?? '')) return true;
    if (command.risk === 'read' || !free.has(negation)) return false;
    // `wiki won't start` is a complaint, and no order to leave it alone.
    const isComplaint = words.slice(0, words.indexOf(negation)).some(({ guest }) => guest);
    return !negated || (!isComplaint && !free.has(negated));
  });
}

/** Passes over fillers, and over the label of a value, as in `not on node pve2`. */
export function negatedWord(negation: Word, words: readonly Word[], { taken }: Placed): Word | undefined {
  const isLabel = (word: Word) => [...taken.keys()].some(({ labels }) => isAmong(word, labels));
  return words.slice(words.indexOf(negation) + 1).find((word) => !word.isFiller && !isLabel(word));
}
