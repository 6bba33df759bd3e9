import { expect, test } from 'vitest';
import { describeMissingTemplate } from '../../../../../src/cli/init/habits/propose-disks-and-template.ts';
import { ct, node, proposed, siteOf } from './surveyed-sites.ts';

test('a template is not called missing on a storage that could not be read', () => {
  const site = siteOf([], { nodes: [node('a', { templates: [], unread: ['nas'] })] });
  expect(describeMissingTemplate(site, 'debian-13-standard')).toContain('nas could not be read. No other place has');
});

test('a missing template comes with the line that gets it', () => {
  const offered = [
    'debian-12-standard_12.12-1_amd64.tar.zst',
    'debian-13-standard_13.1-2_amd64.tar.zst',
    'debian-13-turnkey-x_19.0-1_amd64.tar.gz',
  ];
  const site = siteOf([], { nodes: [node('a', { templates: [] })], offered });
  expect(proposed(site)['template']).toBe('debian-13-standard');
  expect(describeMissingTemplate(site, 'debian-13-standard')).toContain(`pveam download local ${offered[1]}`);
  expect(describeMissingTemplate({ ...site, offered: [] }, 'debian-13-standard')).toContain('pveam update');
});

test('the storage of most containers is proposed', () => {
  const guests = ['tank', 'local', 'local'].map((id, n) => ct(100 + n, 'ip=dhcp', 'a', { rootfs: `${id}:disk-${n}` }));
  expect(proposed(siteOf(guests))['storage']).toBe('local');
});
