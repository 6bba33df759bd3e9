import { expect, test } from 'vitest';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import {
  harmOfDroppingRawLines,
  rawLinesNotRestored,
  whyProxmoxRefusesToken,
} from '../../../../src/core/recovery/needs-root.ts';

// biome-ignore format: this is a table
test.each<[string, 'lxc' | 'qemu', Record<string, string>, [string, string], string | undefined]>([
  ['an unprivileged container', 'lxc', { unprivileged: '1' }, ['/', 'VM.Audit'], undefined],
  ['a privileged container', 'lxc', {}, ['/', 'VM.Audit'], 'privileged container'],
  ['a privileged container, with Sys.Modify', 'lxc', {}, ['/', 'Sys.Modify'], undefined],
  ['a VM with a serial port', 'qemu', { serial0: '/dev/ttyS0' }, ['/', 'VM.Audit'], undefined],
  ['a VM with a USB stick', 'qemu', { usb0: 'host=1:2' }, ['/', 'Mapping.Use'], 'only root may'],
  ['a VM with a mapped device', 'qemu', { usb0: 'mapping=stick' }, ['/', 'VM.Audit'], 'lacks Mapping.Use on /mapping/usb/stick'],
  ['a VM with a mapped device that it may use', 'qemu', { usb0: 'mapping=stick' }, ['/mapping/usb', 'Mapping.Use'], undefined],
])('a token that restores %s', (_, type, config, [path, privilege], expected) => {
  const why = whyProxmoxRefusesToken(type, parseGuestSetup(config), new Map([[path, new Set([privilege])]]));
  expect(why).toEqual(expected && expect.stringContaining(expected));
});

test('the node’s source of random numbers counts as a mapped device', () => {
  expect(whyProxmoxRefusesToken('qemu', parseGuestSetup({}), new Map(), true)).toContain('/mapping/hwrng');
});

test.each([
  ['lxc.idmap: u 0 100000 1000', 'an id map'],
  ['lxc.mount.entry: /tank/a srv/a none bind 0 0', 'srv/a'],
  ['lxc.mount.entry: /dev/sdb1 srv/b ext4 defaults 0 0', 'srv/b'],
  ['lxc.mount.entry: /tank/a.conf etc/a.conf none bind,create=file', undefined],
  ['lxc.mount.entry: /dev/dri dev/dri none bind 0 0', undefined],
  ['lxc.mount.entry: tmpfs tmp tmpfs defaults 0 0', undefined],
])('without the line %s, a container loses: %s', (lxc, expected) => {
  const harm = harmOfDroppingRawLines(rawLinesNotRestored(parseGuestSetup({ lxc })));
  expect(harm).toEqual(expected && expect.stringContaining(expected));
});
