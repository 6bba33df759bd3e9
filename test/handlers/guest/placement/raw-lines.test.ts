import { expect, test } from 'vitest';
import { planOf } from '../../../support/commands/call-command.ts';
import { CT, having, says } from './configured-guests.ts';

test.each([
  ['lxc.mount.entry: /srv/media media none bind,create=dir', '/srv/media of ovh1: without the same on ovh2'],
  ['lxc.mount.entry = /dev/dri dev/dri none bind,optional', '/dev/dri of ovh1: on ovh2 it may have to run without'],
  ['lxc.hook.pre-start: /root/mount.sh --password secret', 'The container uses /root/mount.sh of ovh1:'],
  ['lxc.idmap: u 1000 1000 1', 'its own id map'],
  ['lxc.mount.entry: /dev/net/tun dev/net/tun none bind\nlxc.apparmor.profile: unconfined', /^$/],
])('a move names what a raw line takes from the node: %s', async (lxc, said) => {
  expect(says(await planOf('ct migrate', CT, having(103, { lxc })))).toMatch(said);
});
