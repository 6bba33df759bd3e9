import { expect, test } from 'vitest';
import { backupLimitFrom } from '../../../adapters/proxmox/backup-jobs.ts';
import { backupRun } from '../../../handlers/backup/run.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { BackupDefaultsAnswer } from '../../../src/core/pve/answers/for-commands.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { commandNamed, planOf } from '../../support/commands/call-command.ts';
import { contextOf, expectOutcome, type Row, typed } from '../../support/commands/command-cases.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { guest, hidden } from '../../support/commands/scenario.ts';

const run = (options: Record<string, string>, world: FakeWorld) =>
  planOf('backup run', { vmid: '103', ...options }, world);

test('names a physical disk that it copies above the buttons', async () => {
  const world = fourNodes();
  world.guests[3] = { ...world.guests[3]!, ...parseGuestSetup({ scsi1: '/dev/sdb,size=2000G' }) };
  const plan = await run({ vmid: '200', storage: 'backups' }, world);
  const { lines } = (commandNamed('backup run') as ChangeCommand).preview(plan);
  expect(lines).toContain('Also copies: physical disk scsi1 2000G.');
});

test('says when the container stands still for it, and which mounts are not in it', async () => {
  const world = fourNodes();
  world.unable = [103];
  const volumes = [{ key: 'mp0', volid: '/mnt/photos', replicate: true, notBackedUp: true } as const];
  world.guests[0] = { ...world.guests[0]!, volumes };
  const plan = await run({}, world);
  expect(plan.risks.map(({ code }) => code)).toEqual(['suspends']);
  expect((commandNamed('backup run') as ChangeCommand).preview(plan).dangers).toEqual([
    { code: 'caution', says: 'The backup does not include mp0 /mnt/photos' },
  ]);
});

// biome-ignore format: this is a table
test.each<Row>([
  ['all guests', { terms: ['103', '110', '117', '200'] }, typed({ vmid: 'all' })],
  ['those of a node', { terms: ['103', '110'] }, typed({ vmid: 'ovh1' })],
  ['those of a job', { terms: ['103', '117'], options: { job: 'nightly' } }, typed({ vmid: 'nightly' })],
  ['no template, and says so', { terms: ['103'], notes: [/left out: 110/] }, typed({ node: 'ovh1' }), guest(110, { template: true })],
  ['no hidden guest', { refused: 'conflict' }, typed({ node: 'ovh2' }), hidden(117)],
  ['nothing unless it is told what', { refused: 'bad-input' }],
])('backup run selects %s', (_, expected, ...given) =>
  expectOutcome((scenario) => backupRun.findGuests?.(scenario.options as never, contextOf(scenario).reader), expected, ...given),
);

test.each([
  ['keep-last=3,keep-daily=7', 10],
  ['keep-all=1', undefined],
  [undefined, undefined],
])('a storage with the retention %s takes %s backups of a guest', (rule, limit) => {
  expect(backupLimitFrom({ 'prune-backups': rule })).toBe(limit);
});

test('a node that protects every backup has no limit, so no run lifts a protection that it did not add', () => {
  expect(backupLimitFrom(BackupDefaultsAnswer.parse({ 'prune-backups': 'keep-last=2', protected: 1 }))).toBeUndefined();
});
