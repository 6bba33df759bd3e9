import { describe, expect, test } from 'vitest';
import { type Card, withoutPlanFile } from '../../../../src/core/chat/card.ts';
import { asCode, cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { codeBlock } from '../../../../src/core/text/folded.ts';
import { cardWithPrefix } from '../../../../src/messages/command-prefix.ts';
import { fitFailureToCard, fitPlanToCard } from '../../../../src/requests/cards/whole-plan.ts';
import { sample } from '../samples.ts';

/** Each limit of a chat is tried from both sides. A line counts with its line break. */

const lines = (count: number, length = 1, letter = 'a') => Array.from({ length: count }, () => letter.repeat(length));
const numbered = (count: number, length: number) => lines(count).map((_, index) => `${index}`.padEnd(length, 'a'));
const rows = (count: number) => ({ columns: ['Name'], rows: lines(count).map((name) => [name]) });

type Text = Partial<Parameters<typeof fitPlanToCard>[0]> & { readonly askedAgain?: readonly string[] };

const fit = ({ askedAgain = [], ...text }: Text, note = '') =>
  fitPlanToCard({ lines: [], details: [], ...text }, askedAgain, sample({ fingerprint: '0123456789', note }), '/pve ');

const fileWith = (text: string) => ({ name: 'plan-r1-01234567.txt', type: 'text/plain', text });
const ways = { command: '/pve approval show r1' };

describe('a plan', () => {
  // biome-ignore format: this is a table
  test.each<[string, (more: number) => Text]>([
    ['100 lines', (more) => ({ lines: lines(100 + more) })],
    ['100 lines with those that ask again', (more) => ({ lines: lines(99), askedAgain: lines(1 + more) })],
    ['500 details', (more) => ({ lines: lines(100), details: lines(500 + more, 700) })],
    ['100 lines of code in one block', (more) => ({ code: [lines(100 + more, 2).join('\n')] })],
    ['99 rows below a header', (more) => ({ table: rows(99 + more) })],
    ['a line of 600 characters beside a short one', (more) => ({ lines: ['a', ...lines(1, 600 + more)] })],
    ['a line of 600 once it has its command', (more) => ({ lines: [`{root}${'a'.repeat(595 + more)}`] })],
    ['3,200 characters in all', (more) => ({ lines: lines(6, 399), code: [...lines(1, 399), ...lines(1, 399 + more)] })],
  ])('with %s is shown whole, and with one more it is shortened', (_, textWith) => {
    expect([0, 1].map((more) => fit(textWith(more)).files?.length)).toEqual([undefined, 1]);
  });

  test('that fits keeps its text, and has a file ready with each part as a paragraph', () => {
    const text = { lines: ['{root}a', 'b'], table: rows(1), code: ['c\nd'], details: ['{root}e'] };
    const file = fileWith('Start CT 103 web\n\n/pve again\n\n/pve a\nb\n\nName\na\n\nc\nd\n\n/pve e\n');
    expect(fit({ ...text, askedAgain: ['{root}again'] })).toEqual({
      ...text,
      lines: ['{root}again', '{root}a', 'b'],
      wholePlan: { file, ...ways },
    });
  });

  test('that is asked again takes the file of the plan before off its card', () => {
    const wholePlan = { file: fileWith('Start CT 103 web\n\na\n'), ...ways };
    expect(fit({ lines: ['a'] }, 'it has changed')).toEqual({ lines: ['a'], details: [], wholePlan, files: [] });
  });

  const long = lines(1, 601);

  test('that is shortened points to its file before all else', () => {
    const card = fit({ lines: long, askedAgain: ['again'], details: ['b'] });
    expect({ ...card, lines: card.lines.map(cardTextAsString) }).toEqual({
      lines: [expect.stringMatching(/shortened.*plan-r1-01234567\.txt.*\/pve approval show r1$/), 'again', ...long],
      details: ['b'],
      files: [fileWith(`Start CT 103 web\n\nagain\n\n${long[0]}\n\nb\n`)],
      wholePlan: { ...ways, isShortened: true },
    });
  });

  test('of which only the details are too long points to its file there, also when the file does not arrive', () => {
    const card = { title: '', tone: 'plain', ...fit({ lines: ['a'], details: lines(501) }) } as const;
    const rest = lines(501);
    expect(card.lines).toEqual(['a']);
    expect(card.details.map(cardTextAsString)).toEqual([expect.stringMatching(/shortened.*\.txt/), ...rest]);
    const sent = cardWithPrefix(card, '/pve ', { findCommand: () => ({ options: {} }) });
    expect(withoutPlanFile(sent).details?.map(cardTextAsString)).toEqual([
      expect.stringMatching(/whole plan with \/pve approval/),
      ...rest,
    ]);
  });

  test('keeps all its details beside its file, which has their blocks as they are', () => {
    const details = [...lines(9, 430), codeBlock('# as root', 'b')];
    expect(fit({ lines: long, details })).toMatchObject({
      details,
      files: [{ text: expect.stringMatching(/\n# as root\nb\n$/) }],
    });
  });

  test('keeps the whole lines within 800 characters of each block of code', () => {
    const block = lines(2, 399).join('\n');
    expect(fit({ lines: long, code: [block, `${block}\nb`] }).code).toEqual([block, `${block}\n… 1 more line`]);
  });
});

describe('the card of a failed run', () => {
  const fitted = (parts: Partial<Card>) => fitFailureToCard({ title: 'FAILED', ...parts } as Card, 'r1', '/pve ');
  const POINTER = [expect.stringContaining('shortened'), ...asCode('/pve run show r1')];

  test.each<[string, (more: number) => Partial<Card>]>([
    ['12 blocks of code', (more) => ({ code: lines(12 + more) })],
    ['100 lines beside long details', (more) => ({ lines: lines(100 + more), details: lines(200, 700) })],
    ['100 lines of code', (more) => ({ code: [lines(100 + more).join('\n')] })],
  ])('stays as it is with %s, and gets a file with one more', (_, partsWith) => {
    expect(fitted(partsWith(0))).toEqual({ title: 'FAILED', ...partsWith(0) });
    expect(fitted(partsWith(1)).files).toHaveLength(1);
  });

  test('keeps 950 characters at each end, in their order', () => {
    const all = numbered(20, 189);
    expect(fitted({ lines: all }).lines).toEqual([...all.slice(0, 5), POINTER, ...all.slice(15)]);
    const longer = numbered(20, 190);
    expect(fitted({ lines: longer }).lines).toEqual([...longer.slice(0, 4), POINTER, ...longer.slice(16)]);
  });

  test('cuts a long line, shows no line twice, and has all in its file', () => {
    expect(fitted({ lines: ['{root}a', 'b'.repeat(601)], code: ['c', 'd'] })).toEqual({
      title: 'FAILED',
      lines: ['{root}a', `${'b'.repeat(599)}…`, POINTER],
      code: ['c\nd'],
      files: [{ name: 'run-r1.txt', type: 'text/plain', text: `FAILED\n/pve a\n${'b'.repeat(601)}\nc\nd\n` }],
    });
  });

  test('gets no block of code where it had none', () => {
    expect(fitted({ lines: lines(101) }).code).toBeUndefined();
  });
});
