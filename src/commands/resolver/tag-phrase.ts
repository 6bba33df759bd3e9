import type { NameableGuest, TypedWord } from './words.ts';

const KINDS: readonly (readonly [RegExp, readonly NameableGuest['type'][]])[] = [
  [/^vms$/i, ['qemu']],
  [/^(?:cts|lxcs|containers)$/i, ['lxc']],
  [/^(?:guests|machines|servers)$/i, ['lxc', 'qemu']],
];

/**
 * Reads `all windows vms` as `tag:windows`, if such guests have that tag. A tag selects both kinds of guest, so where the
 * other kind has it too, the guests that are meant are listed instead.
 */
export function withTagPhrase(words: readonly TypedWord[], guests: readonly NameableGuest[]): readonly TypedWord[] {
  for (const [at, word] of words.entries()) {
    const types = KINDS.find(([noun]) => noun.test(words[at + 1]?.text ?? ''))?.[1];
    const start = /^(?:the|my|our)$/i.test(words[at - 1]?.text ?? '') ? at - 2 : at - 1;
    if (!types || word.label !== undefined || words[start]?.text.toLowerCase() !== 'all') continue;
    const tag = word.text.toLowerCase();
    const tagged = guests.filter(({ tags }) => tags?.some((one) => one.toLowerCase() === tag));
    const meant = tagged.filter(({ type }) => types.includes(type));
    if (meant.length === 0) continue;
    const typed = words.slice(start, at + 2).map((one) => one.typed);
    const selection =
      meant.length === tagged.length
        ? { label: 'tag', text: tag }
        : { label: 'vmid', text: meant.map(({ vmid }) => vmid).join(',') };
    return words.toSpliced(start, typed.length, { typed: typed.join(' '), ...selection });
  }
  return withTagInQuestion(words, guests);
}

/** In `which vms run windows` and `list the prod containers`, the tag narrows the list. */
function withTagInQuestion(words: readonly TypedWord[], guests: readonly NameableGuest[]): readonly TypedWord[] {
  const texts = words.map(({ text }) => text.toLowerCase());
  const noun = texts.findIndex((text) => KINDS.some(([kind]) => kind.test(text)));
  if (noun < 0 || !/^(?:which|what|list|show|how)$/.test(texts[0] ?? '') || words.some(({ label }) => label))
    return words;
  const places = /^(?:run|running|are)$/.test(texts[noun + 1] ?? '') ? [noun - 1, noun + 2] : [noun - 1];
  const isTag = (text = '') => guests.some(({ tags }) => tags?.some((tag) => tag.toLowerCase() === text));
  const at = places.find((place) => place > 0 && isTag(texts[place]));
  return words.map((word, place) => (place === at ? { ...word, label: 'tag' } : word));
}
