import { expect, test } from 'vitest';
import { refusalOf } from '../../../support/commands/call-command.ts';
import { anywhere } from '../../../support/commands/fake-cluster-reader.ts';
import { api } from '../managed-guests.ts';

const inError = (disksOn: string[]) => ({
  ...api(),
  disksOn: { 110: disksOn },
  services: [{ sid: 'ct:110', node: 'ovh1', crmState: 'error', state: 'error' }],
  homes: [anywhere('ct:110')],
});

test.each([
  ['ha set', { state: 'started' }],
  ['ct migrate', { target: 'ovh3' }],
])('%s leads to recover only if the node lacks the disks of a guest that HA gave up on', async (command, options) => {
  const adviceWith = async (disksOn: string[]) =>
    JSON.stringify(await refusalOf(command, { vmid: '110', ...options }, inError(disksOn)));
  expect(await adviceWith(['ovh3'])).toContain('ct recover');
  expect(await adviceWith(['ovh1', 'ovh3'])).toContain('disabled');
});
