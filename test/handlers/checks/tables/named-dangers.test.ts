import { expect, test } from 'vitest';
import { privilegedRootCheck } from '../../../../handlers/checks/privileged-root.ts';
import { stoppedBackupCheck } from '../../../../handlers/checks/stopped-backup.ts';
import { terraformCheck } from '../../../../handlers/checks/terraform.ts';
import { findTerraformInNotes, findTerraformInTags } from '../../../../handlers/guest/terraform-marks.ts';
import type { PlanChange } from '../../../../src/core/changes/change.ts';
import { UNREAD_LINES } from '../../../../src/core/cluster/tasks.ts';
import { readUpid } from '../../../../src/core/pve/upid.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { cases } from '../cases.ts';
import {
  BACKUP_OF_110,
  configure,
  create,
  destroy,
  ha,
  joinJob,
  RUN_OF_SEVERAL,
  resizeDisk,
  restore,
  stopBackup,
} from '../sample-changes.ts';
import { action, expectFindings, NOTHING, type Row, risk } from '../findings.ts';
import { aboutCluster, answering, guest, hidden, off, plan, unanswered, world } from '../../../support/commands/scenario.ts';

const access = (how: 'give' | 'end' = 'give'): PlanChange => ({
  kind: 'access',
  how,
  vmid: 103,
  does: [],
  countsAs: [],
});
const script: PlanChange = { kind: 'run-script', vmid: 103, does: [], countsAs: [] };
const sudo = plan({ risks: [{ code: 'sudo', says: '' }] });
const privileged = guest(103, { unprivileged: false });
const privilegedBackup = world({ archived: { [BACKUP_OF_110]: { setup: { unprivileged: false } } } });
const mapped = (value: string) => guest(103, { rawLines: [{ key: 'lxc.idmap', value }] });
const root = (words: string | RegExp, vmid = 103) => [risk('privileged-root', vmid, words, 'root on its node')];

test.each<Row>([
  ['names sudo in a privileged container', access(), root('103 robotoff is privileged'), sudo, privileged],
  ['passes access without sudo', access(), NOTHING, privileged],
  ['passes the end of access', access('end'), NOTHING, sudo, privileged],
  ['passes sudo that is for another guest of the plan', access(), NOTHING, sudo, privileged, aboutCluster],
  ['passes an unprivileged container', access(), NOTHING, sudo],
  ['passes a VM', access(), NOTHING, sudo, privileged, guest(103, { type: 'qemu' })],
  ['doubts a container that cannot be read', access(), root('may be privileged'), sudo, off('ovh1')],
  ['names no hidden guest', script, root(/^A guest that you may not see/), privileged, hidden(103)],
  ['counts an id map with the node’s root', script, root('id map'), mapped('u 1000 0 1')],
  ['counts it in hexadecimal too', script, root('id map'), mapped('b 0 0x0 1')],
  ['passes the usual id map', script, NOTHING, mapped('u 0 100000 65536')],
  ['names a new privileged container', create({ given: { unprivileged: '0' } }), root('will be', 150)],
  ['passes a new unprivileged one', create({ given: { unprivileged: '1' } }), NOTHING],
  ['passes a new VM', create({ type: 'qemu' }), NOTHING],
  ['names a restored privileged one', restore(), root('will be', 150), privilegedBackup],
  ['passes a restored unprivileged one', restore(), NOTHING],
  ['passes the copy of a backup test', [restore(), destroy({ vmid: 150 })], NOTHING, privilegedBackup],
])('the check privileged-root %s', (_name, ...row) => expectFindings(privilegedRootCheck, ...row));

const logs = (...lines: string[]) =>
  answering({ taskWithLog: async (upid) => ({ ...readUpid(upid)!, upid, exit: undefined, lines }) });
const finished = (vmid: number) => `INFO: Finished Backup of VM ${vmid} (00:00:10)`;
const runs = (selection: string, before = [finished(101), 'ERROR: Backup of VM 102 failed - full']) =>
  logs(
    `INFO: starting new backup job: vzdump ${selection} --quiet 1`,
    ...before,
    'INFO: Starting Backup of VM 103 (lxc)',
  );
const lose = (words: string, ...later: number[]) => [
  ...[103, ...later].map((vmid) => risk('misses-backup', vmid, words)),
  ...later.map((vmid) => action('task.stop', 'disruptive', vmid, { needsPermit: true })),
];

// biome-ignore format: this is a table
test.each<Row>([
  ['names the only guest', stopBackup({ upid: RUN_OF_SEVERAL.replace('::', ':103:') }), lose('of 103 robotoff.')],
  ['names the rest of a list on this node', stopBackup(), lose('of 103 robotoff and 110 metabase.', 110), runs('101 102 103 110 117')],
  ['names nobody after the last guest', stopBackup(), lose('of 103 robotoff.'), runs('101 103')],
  ['names the rest of all', stopBackup(), lose('no backup', 110, 120), runs('--all 1')],
  ['leaves out who is excluded', stopBackup(), lose('no backup', 120), runs("--exclude '109,110' --all 1")],
  ['names the rest of a pool', stopBackup(), lose('no backup', 120), runs('--pool web')],
  ['counts who may be in an unreadable pool', stopBackup(), lose('pool cannot be read', 110), runs('--pool secret')],
  ['knows who was done in the gap of a log', stopBackup(), lose('no backup', 110, 120), runs('--all 1', [UNREAD_LINES, finished(102)])],
  ['counts the whole node without a log', stopBackup(), lose('unknown', 101, 102, 110, 120), unanswered('taskWithLog')],
  ['does so for a run that waits', stopBackup(), lose('unknown', 101, 102, 110, 120), logs('INFO: trying to get global lock - waiting...')],
  ['judges hidden guests without naming them', stopBackup(), lose('of 103 robotoff and others that you may not see.', 110, 120), runs('--all 1'), hidden(110, 120)],
  ['leaves out a vmid that is free', stopBackup(), lose('of 103 robotoff.'), runs('103 999')],
  ['counts one that the token cannot see', stopBackup(), lose('may not see', 999), runs('103 999'), answering({ vmidFree: async () => false })],
])('the check stopped-backup %s', (_name, changes, finds, ...given) =>
  expectFindings(stoppedBackupCheck, changes, finds, guest(101), guest(102), guest(120, { pool: 'web' }), ...given),
);

const tagged = guest(103, { tags: ['web', 'terraform'] });
const managed = (...words: string[]) => [risk('terraform-managed', 103, ...words)];

// biome-ignore format: this is a table
test.each<Row>([
  ['warns once of several changes', [resizeDisk(), configure()], managed('Terraform manages 103 robotoff', 'replace'), tagged],
  ['reads the notes', configure(), managed('OpenTofu'), guest(103, { description: 'Managed by OpenTofu' })],
  ['reads the tags while the node is off', configure(), managed(), tagged, off('ovh1')],
  ['says that a destroyed guest returns', destroy(), managed('create the guest again'), tagged],
  ['names no hidden guest', configure(), managed('manages guests that you may not see.'), tagged, hidden(103)],
  ['warns of joining a job by its pool', joinJob({ vmid: 103, pool: 'web' }), managed(), tagged],
  ['passes joining a list', joinJob({ vmid: 103 }), NOTHING, tagged],
  ['passes the end of a failback', ha({ failback: false }), NOTHING, tagged],
  ['passes another guest', configure({ vmid: 110 }), NOTHING, tagged],
  ['passes a restored copy', destroy(), NOTHING, tagged, guest(103, { description: 'CT 110 db as of Monday, restored for alice by Bascule' })],
])('the check terraform %s', (_name, ...row) => expectFindings(terraformCheck, ...row));

test.each([
  'ct reboot',
  'ct start',
  'snapshot create',
  'snapshot keep',
  'backup run',
  'backup test',
  'replication keep',
  'node update',
  'node return',
  'node reboot',
])('%s says nothing of Terraform', async (name) => {
  const one = cases.find(({ command }) => command.name === name)!;
  const cluster = one.world();
  cluster.guests = cluster.guests.map((each) => ({ ...each, tags: [...(each.tags ?? []), 'terraform'] }));
  const { risks } = await planOf(name, one.options, cluster, one.around);
  expect(risks.map(({ code }) => code)).not.toContain('terraform-managed');
});

test.each([
  ['Terraform', 'Terraform'],
  ['managed_by_terraform', 'Terraform'],
  ['tf-managed', 'Terraform'],
  ['opentofu', 'OpenTofu'],
  ['tofu', 'OpenTofu'],
  ['no-terraform', undefined],
  ['terraform-runner', undefined],
  ['terraforming', undefined],
  ['tftp', undefined],
])('the tag %s stands for %s', (tag, tool) => expect(findTerraformInTags([tag])).toBe(tool));

test.each([
  ['Managed by Terraform.', 'Terraform'],
  ['# Wiki\nDo not edit: managed by **OpenTofu**', 'OpenTofu'],
  ['Terraform-managed', 'Terraform'],
  ['Wiki (terraform)', 'Terraform'],
  ['Géré par Terraform', 'Terraform'],
  ['Defined in terraform/wiki.tf', 'Terraform'],
  ['No longer managed by Terraform', undefined],
  ['Not managed by Terraform; created with OpenTofu', 'OpenTofu'],
  ['Runs Terraform for the CI', undefined],
  ['MinIO with Terraform state', undefined],
  ['TODO: should be managed by Terraform', undefined],
  ['TODO: move to Terraform', undefined],
])('the notes %j stand for %s', (notes, tool) => expect(findTerraformInNotes(notes)).toBe(tool));
