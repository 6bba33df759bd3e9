import { describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { commandNamed } from '../../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { all, guest } from '../../../support/commands/scenario.ts';
import { PLANNED, plan, refusal, sent, UNCHANGED, usual, worldWith } from './cases.ts';

const notes = (description: string, edit: string) => all(guest(103, { description }), typed({ notes: edit }));

// biome-ignore format: this is a table
test.each<Row>([
  ['writes the first notes without a danger', { sent: [{ description: 'a' }], dangers: [], preview: { summary: 'Notes: 1 line, not shown here' } }, notes('', 'a')],
  ['counts the deleted lines that have text', { risks: [{ says: /2 lines/ }], preview: { summary: 'Notes: none' } }, notes('one\n  \n\ntwo', 'none')],
  ['adds what is only part of a line', { sent: [{ description: 'abc\n\nb' }], preview: { summary: /^Added/ } }, notes('abc', '+b')],
  ['does not add a line twice', UNCHANGED, notes('a\nb\nc', '+b')],
  ['takes notes of 8192 characters', PLANNED, notes('x'.repeat(8189), '+y')],
  ['refuses one more', { refused: 'bad-input' }, notes('x'.repeat(8190), '+y')],
  ['refuses a line of the bot', { refused: 'bad-input' }, notes('', 'bascule:r-2')],
  ['only counts the lines of new notes', { preview: { summary: 'Notes: 3 lines, not shown here', details: undefined } }, notes('', 'a\n\nb')],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, ...given));

describe('notes', () => {
  const OWN = 'Made for alice by Bascule\nSSH keys of alice (GitHub al)\nbascule:r-1 for Alice';
  const world = () => worldWith({ description: `${OWN}\n\nroot: hunter2\n\nexcept-swap: it needs it` });

  test('set replaces the notes, warns without repeating them, and keeps the lines of the bot', async () => {
    const made = await plan({ notes: 'New' }, world());
    expect(sent(made)).toEqual([{ description: `${OWN}\nexcept-swap: it needs it\n\nNew` }]);
    expect(made.risks).toEqual([{ code: 'notes-replaced', says: 'The current notes (1 line) will be deleted.' }]);
    expect(JSON.stringify((commandNamed('set') as ChangeCommand).preview(made))).not.toContain('hunter2');
    expect(sent(await plan({ notes: 'none' }, world()))).toEqual([{ description: `${OWN}\nexcept-swap: it needs it` }]);
  });

  test('set appends notes that begin with a plus, and only once', async () => {
    const made = await plan({ notes: '+ New' }, worldWith({ description: 'Old' }));
    expect([sent(made), made.risks]).toEqual([[{ description: 'Old\n\nNew' }], []]);
    expect((await refusal({ notes: '+Old' }, worldWith({ description: 'Old' }))).kind).toBe('conflict');
  });

  test.each([
    'Made for bob by Bascule',
    'fine\nCT 110 a as of today, restored for bob by Bascule',
    'see bascule:r-2',
    'SSH keys of bob (GitHub bob)',
    '- Except-Swap until 2030-01-01: because',
  ])('cannot forge %j', async (notes) => {
    expect((await refusal({ notes })).why).toContain('that Bascule itself keeps');
  });

  test('are refused where Proxmox would not store them as typed', async () => {
    expect((await refusal({ notes: '+more' }, worldWith({ description: 'x'.repeat(8190) }))).why).toContain('8192');
    await expect(plan({ notes: 'a\u2028b' })).rejects.toThrow('control character');
  });
});
