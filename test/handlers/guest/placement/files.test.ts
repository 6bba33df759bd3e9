import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { CT, having, says, VM } from './configured-guests.ts';

const volid = 'local:snippets/nas.sh';
const listed = [{ volid, content: 'snippets', size: 1, at: 0, protected: false }];

test('a snippet must be on the other node', async () => {
  const world = having(103, { hookscript: volid });
  world.contents = { 'ovh1/local': listed, 'ovh4/local': listed };
  expect((await refusalOf('ct migrate', CT, world)).why).toBe(
    `ovh2 lacks ${volid}, which the guest's hookscript names`,
  );
  expect(says(await planOf('ct migrate', { ...CT, target: 'ovh4' }, world))).toBe('');
});

test('a snippet that the token may not list is named, unless its storage is shared', async () => {
  expect(says(await planOf('vm migrate', VM, having(200, { cicustom: `user=${volid}` })))).toContain(volid);
  expect(says(await planOf('vm migrate', VM, having(200, { cicustom: 'user=backups:snippets/a.yaml' })))).toBe('');
});
