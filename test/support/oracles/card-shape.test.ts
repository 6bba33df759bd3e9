import { expect, test } from 'vitest';
import { nextStep } from '../../../src/core/alerts/advice.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { codeBlock, inDetails } from '../../../src/core/text/folded.ts';
import { guestPart, quoted } from '../../../src/core/text/parts.ts';
import { brokenRules, type ShapeRule } from './card-shape.ts';

const step = nextStep({ id: 'start', says: commandText('start'), needs: [] });
const buttons = (...refs: string[]) => refs.map((ref) => ({ ref, label: ref }));
const oldDisks = (vmid: number, minutes: number) =>
  cardText`${guestPart({ vmid, name: 'a' })}: Only its old disk has what it wrote in the last ${minutes} min before the outage.`;
const surroundings = {
  commandOf: (ref: string) => ref,
  commandIn: (words: string) => words.split(' ')[0],
  dangers: [{ code: 'loses-changes', says: 'All is lost.' }] as const,
};

// biome-ignore format: this is a table
test.each<[string, Partial<Card>, ShapeRule[]]>([
  ['one step, however many words it has', { lines: ['word '.repeat(500), step] }, []],
  ['two steps', { lines: [step, 'Then: wait.'] }, ['steps']],
  ['two steps, but no trouble', { tone: 'good', lines: [step, step] }, []],
  ['a second step in Details', { lines: [step, inDetails(step)] }, []],
  ['two commands', { lines: [step, asCode('{root}status')] }, ['commands']],
  ['one command, and the one that was understood', { lines: ['Understood as {root}status', step] }, []],
  ['two kinds of buttons beside those of the alert', { actions: buttons('start', 'start', 'stop', 'alert ack') }, []],
  ['three kinds', { actions: buttons('start', 'stop', 'restore') }, ['buttons']],
  ['one block of many shell lines', { code: ['pct start 101\npct start 102'], lines: [codeBlock('pct stop 1')] }, []],
  ['two blocks', { code: ['pct start 101', 'pct start 102'] }, ['shell']],
  ['a shell line in prose', { lines: ['As root: true && pct start 101'] }, ['shell']],
  ['one in a stored note, which is drawn as code', { isUntyped: true, lines: ['As root: pct stop 1 && pct start 1'] }, []],
  ['one in an error', { lines: [[quoted('true && pct start 101 failed')]] }, []],
  ['two errors of ZFS in a stored note', { lines: ['It failed: zfs error: busy', 'It ended: zfs error: busy'] }, []],
  ['a sentence for each guest', { lines: [oldDisks(101, 5), oldDisks(102, 17)] }, ['repeats']],
  ['a danger only in Details', { details: ['All is lost.'] }, ['folded-danger']],
  ['a danger in both places', { lines: ['⚠️ All is lost.'], details: ['All is lost.'] }, []],
])('a card with %s', (_, card, rules) => {
  expect(brokenRules({ title: 'Trouble', tone: 'bad', ...card }, surroundings)).toEqual(rules);
});

test.each([
  ['an alert', false, ['repeats']],
  ['a list that somebody asked for', true, []],
])('long rows that are alike, in the table of %s', (_, isAnswer, rules) => {
  const rows = [101, 102].map((vmid) => [
    String(vmid),
    `no replica: ${'its storage cannot be replicated, '.repeat(2)}`,
  ]);
  const card: Card = { title: 'Trouble', tone: 'bad', table: { columns: ['Guest', 'Copy'], rows } };
  expect(brokenRules(card, { ...surroundings, isAnswer })).toEqual(rules);
});
