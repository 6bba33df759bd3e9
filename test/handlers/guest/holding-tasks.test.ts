import { test } from 'vitest';
import { shutdownStep } from '../../../src/core/operations/guest/power.ts';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { createTask } from '../../support/commands/killed-create.ts';
import { guest, inContext, otherRun, underHa, world } from '../../support/commands/scenario.ts';

const runs = (type: string, vmid = 103) => world({ tasks: [{ ...createTask(vmid, type), exit: undefined }] });
const ownRun = otherRun(shutdownStep({ node: 'ovh1', type: 'lxc', vmid: 103, name: 'robotoff' }, 180));
const ownToken = inContext(({ reader }) => ({ reader: { ...reader, tokenId: 'root@pam' } }));

test.each<Row>([
  ['names the task of somebody else', { risks: [{ says: /root@pam.*task stop id:\w+$/ }] }, runs('vzshutdown')],
  ['says that it ends its own shutdown', { risks: [{ says: /ends it first/ }] }, runs('vzshutdown'), ownRun, ownToken],
  ['does not offer to end a shutdown by HA', { risks: [{ says: /^HA is/ }] }, runs('vzshutdown'), underHa(103)],
  ['names the task behind a lock', { why: /root@pam.*locked/ }, runs('vzdump'), guest(103, { lock: 'backup' })],
  ['ignores an open console', { dangers: [] }, runs('vncproxy')],
  ['ignores the task of another guest', { dangers: [] }, runs('vzshutdown', 104)],
])('ct reboot %s', (_name, ...row) => expectPlan('ct reboot', ...row, typed({ vmid: '103', force: 'yes' })));
