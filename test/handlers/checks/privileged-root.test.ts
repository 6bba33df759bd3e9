import { test } from 'vitest';
import { privilegedRootCheck } from '../../../handlers/checks/privileged-root.ts';
import type { PlanChange } from '../../../src/core/changes/change.ts';
import { recordStep } from '../../../src/core/operations/record.ts';
import { GRANT_RECORDS, QUEUED_GRANT_RECORDS } from '../../../src/core/store/kept-records.ts';
import { aboutCluster, guest, hidden, off, plan, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { BACKUP_OF_110, create, destroy, replace, restore } from './sample-changes.ts';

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
/** The plan grants access to CT 110 and CT 103, and sudo in one of them. */
const sudoIn = (withSudo: number, shelf: string) =>
  plan({
    steps: [110, 103].map((vmid) =>
      recordStep({ shelf, key: `${vmid}`, value: { vmid, sudo: vmid === withSudo } }, null, {
        name: 'grant',
        says: '',
      }),
    ),
  });
const root = (words: string | RegExp, vmid = 103) => [risk('privileged-root', vmid, words, 'root on its node')];

// biome-ignore format: this is a table
test.each<Row>([
  ['names sudo in a privileged container', access(), root('103 robotoff is privileged'), sudo, privileged],
  ['passes access without sudo', access(), NOTHING, privileged],
  ['passes the end of access', access('end'), NOTHING, sudo, privileged],
  ['passes sudo that is for another guest of the plan', access(), NOTHING, sudo, privileged, aboutCluster],
  ['finds sudo among the grants of several guests', access(), root('is privileged'), sudo, privileged, aboutCluster, sudoIn(103, GRANT_RECORDS)],
  ['finds it in a grant that waits', access(), root('is privileged'), sudo, privileged, aboutCluster, sudoIn(103, QUEUED_GRANT_RECORDS)],
  ['passes the grant without it', access(), NOTHING, sudo, privileged, aboutCluster, sudoIn(110, GRANT_RECORDS)],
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
  ['names an overwrite with a privileged one', replace(), root('will be', 110), privilegedBackup],
  ['names a restore that is asked to be privileged', restore({ given: { unprivileged: '0' } }), root('will be', 150)],
  ['names a restore beside the end of another guest', [restore(), destroy()], root('will be', 150), privilegedBackup],
  ['passes a restored unprivileged one', restore(), NOTHING],
  ['passes the copy of a backup test', [restore(), destroy({ vmid: 150 })], NOTHING, privilegedBackup],
])('the check privileged-root %s', (_name, ...row) => expectFindings(privilegedRootCheck, ...row));
