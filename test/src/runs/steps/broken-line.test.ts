import { expect, test } from 'vitest';
import { reattachDiskStep } from '../../../../src/core/operations/disk/reattach.ts';
import { DATABASE_WITH_LOG, TWO_FILES } from '../file-pair.ts';
import { overwritePlan, runOnSite, type SiteStory, upidOf } from '../scripted-site.ts';

const AFTER_FIRST = { rows: [{}] };
const AWAY = { ...AFTER_FIRST, cutOff: 'the bot was away' };
const sshDownUntil = (second: number) => ({ isSshDown: true, at: { [second]: { isSshDown: false } } });

// biome-ignore format: this is a table
test.each<[string, SiteStory, string, string]>([
  ['waits for SSH', { ...AFTER_FIRST, ...sshDownUntil(900) }, 'restore:log', 'done'],
  ['is sent again if it never left the bot', { cannotSend: ['restore:log'], at: { 30: { cannotSend: [] } } }, 'restore:db restore:log', 'done'],
  ['takes the database along if it never gets through', { cannotSend: ['restore:log'] }, 'restore:db undo:db', 'failed'],
  ['is not sent again after a refusal', { refuses: ['restore:log'] }, 'restore:db restore:log undo:db', 'failed'],
  ['is not waited for before the database was replaced', sshDownUntil(900), '', 'failed'],
  ['is not waited for on a node that is lost', { ...AFTER_FIRST, isSshDown: true, isTargetLost: true }, '', 'failed'],
  ['is not waited for after a cancel', { ...AFTER_FIRST, isSshDown: true, at: { 60: { isCancelled: true } } }, '', 'failed'],
  ['has an undo that waits too', { rows: [{}, { state: 'failed', sent: 0 }], ...sshDownUntil(900) }, 'undo:db', 'failed'],
  ['follows after a long absence', AWAY, 'restore:log', 'done'],
  ['also if the bot died as it was sent', { ...AWAY, rows: [{}, { state: 'intent' }] }, 'restore:log', 'done'],
  ['takes the database along if it fails then', { ...AWAY, refuses: ['restore:log'] }, 'restore:log undo:db', 'failed'],
])('the log of a database %s', async (_, story, log, state) => {
  expect(await runOnSite([[DATABASE_WITH_LOG]], story)).toMatchObject({ log, state });
});

test.each<[string, SiteStory]>([
  ['a broken line', { ...AFTER_FIRST, ...sshDownUntil(900) }],
  ['a long absence', AWAY],
])('a step that completes no other does not follow after %s', async (_, story) => {
  expect(await runOnSite([[TWO_FILES]], story)).toMatchObject({ log: '', state: 'failed' });
});

// biome-ignore format: this is a table
test.each<[string, SiteStory, string]>([
  ['a broken line', { at: { 50: { isApiDown: true }, 950: { isApiDown: false } } }, 'attach'],
  ['a cancel', { at: { 20: { isCancelled: true } } }, 'attach'],
  ['a long absence', { cutOff: 'away', rows: [{ state: 'intent', upid: upidOf(1) }] }, 'attach'],
])('an overwritten VM gets its disk back after %s', async (_, story, last) => {
  const plan = overwritePlan({ vmid: 1 });
  const { settle: _settle, ...step } = reattachDiskStep({ node: 'ovh1', type: 'qemu', vmid: 1, name: 'erp' }, { key: 'scsi1', line: 'tank:disk' });
  const attach = { ...step, call: { ...step.call, path: 'attach' } };
  const { log, state } = await runOnSite([[{ ...plan, steps: [...plan.steps, attach] }]], story);
  expect([log.split(' ').at(-1), state]).toEqual([last, 'done']);
});
