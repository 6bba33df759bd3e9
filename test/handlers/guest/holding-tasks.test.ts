import { test } from 'vitest';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { createTask } from '../../support/commands/killed-create.ts';
import { guest, underHa, world } from '../../support/commands/scenario.ts';

const runs = (type: string, vmid = 103) => world({ tasks: [{ ...createTask(vmid, type), exit: undefined }] });

test.each<Row>([
  ['names the task of somebody else', { risks: [{ says: /root@pam.*task stop id:\w+$/ }] }, runs('vzshutdown')],
  ['does not offer to end a shutdown by HA', { risks: [{ says: /^HA is/ }] }, runs('vzshutdown'), underHa(103)],
  ['names the task behind a lock', { why: /root@pam.*locked/ }, runs('vzdump'), guest(103, { lock: 'backup' })],
  ['ignores an open console', { dangers: [] }, runs('vncproxy')],
  ['ignores the task of another guest', { dangers: [] }, runs('vzshutdown', 104)],
])('ct reboot %s', (_name, ...row) => expectPlan('ct reboot', ...row, typed({ vmid: '103', force: 'yes' })));
