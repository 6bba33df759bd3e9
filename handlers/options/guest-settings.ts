import { defineOption, type OptionReading, patternReader, quoteTyped } from './define.ts';

export interface TagEdit {
  readonly add: readonly string[];
  readonly remove: readonly string[] | 'all';
}

/** A tag without a sign is added, so that nobody loses `prod` by naming another tag. */
function readTagEdit(text: string): OptionReading<TagEdit> {
  if (/^none$/i.test(text)) return { value: { add: [], remove: 'all' } };
  const words = text.split(/[;,\s]+/).filter((word) => word !== '');
  if (words.length === 0) return { problem: 'there is no tag in it' };
  const wrong = words.find((word) => !/^[+-]?[a-z0-9_][a-z0-9_+.-]*$/i.test(word));
  if (wrong !== undefined) return { problem: `${quoteTyped(wrong)} cannot be a tag: letters, digits and _ + . - only` };
  if (words.some((word) => /^none$/i.test(word))) return { problem: 'none removes all tags, and stands alone' };
  const add = words.filter((word) => !word.startsWith('-')).map((word) => word.replace(/^\+/, ''));
  const remove = words.filter((word) => word.startsWith('-')).map((word) => word.slice(1).toLowerCase());
  const both = add.find((tag) => remove.includes(tag.toLowerCase()));
  if (both !== undefined) return { problem: `${quoteTyped(both)} is both added and removed` };
  return { value: { add, remove } };
}

export const tagEditOption = defineOption({
  summary: 'Tags to add, or with a minus to remove; the others stay. none removes all',
  example: 'tags:web,-test',
  takes: 'words',
  read: readTagEdit,
});

export interface NotesEdit {
  readonly text: string;
  readonly appends: boolean;
}

function readNotesEdit(typed: string): OptionReading<NotesEdit> {
  if (/^none$/i.test(typed)) return { value: { text: '', appends: false } };
  const text = typed.replace(/^\+\s*/, '').replaceAll(/\r\n?/g, '\n');
  if (text === '') return { problem: 'there is no text after the +' };
  if (/[^\P{Cc}\n\t]|[\u2028\u2029\u202a-\u202e\u2066-\u2069]/u.test(text))
    return { problem: 'notes holds an invisible control character' };
  return { value: { text, appends: typed.startsWith('+') } };
}

export const notesEditOption = defineOption({
  summary: 'New notes; a + before the text adds it to the old ones. none removes them',
  example: 'notes:"+Owner is the shop team"',
  takes: 'line',
  longest: 2000,
  read: readNotesEdit,
});

export const poolOption = defineOption({
  summary: 'Pool of Proxmox, or none',
  example: 'pool:…',
  read: patternReader(/^[\w.-]+(\/[\w.-]+){0,2}$/, 'the name of a pool'),
});
