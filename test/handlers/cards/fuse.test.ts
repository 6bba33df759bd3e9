import { expect, test } from 'vitest';
import { planOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { readyToClone } from '../../support/commands/normal-cases.ts';
import { ofGuest } from '../../support/commands/refusal-cases.ts';

test.each<[string, Record<string, string>, string, boolean]>([
  ['snapshot create', { snapshot: 'before' }, 'fuse=1,nesting=1', true],
  ['replication add', { target: 'ovh4' }, 'fuse=1', true],
  ['clone', {}, 'fuse=1', true],
  ['backup run', {}, 'fuse=1', true],
  ['backup run', {}, 'fuse=0,nesting=1', false],
])('%s %o with the features %s cautions of FUSE: %s', async (command, options, features, cautions) => {
  const world = fourNodes();
  readyToClone(103, 'name=eth0,bridge=vmbr0,ip=dhcp')(world);
  ofGuest(
    world.guests.findIndex(({ vmid }) => vmid === 103),
    { features },
  )(world);
  const { observations } = await planOf(command, { vmid: '103', ...options }, world);
  expect(observations.some(({ label, stands }) => label.includes('FUSE') && stands === 'among-dangers')).toBe(cautions);
});
