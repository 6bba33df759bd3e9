import { expect, test } from 'vitest';
import { suggestingPathOption, suggestingVersionOption } from '../../../../handlers/file/versions/suggestions.ts';
import { fail } from '../../../../src/core/failure.ts';

const GUEST = { vmid: 103, type: 'lxc', name: 'wiki', node: 'ovh1', mac: 'AA' };
const NOW = Date.UTC(2027, 0, 13, 12) / 1000;
const ago = (hours: number) => NOW - hours * 3600;
const silent = async () => fail('unavailable', { what: 'w', why: 'no answer', next: 'n' });
const files = (...names: string[]) => names.map((name) => ({ name, type: 'file' }));

/** Each backup is named after its age in hours, and holds a file of that name. */
const backup = (hours: number, more = {}) => ({
  at: ago(hours),
  storage: 'pbs',
  volid: `pbs:backup/ct/103/${hours}`,
  ...more,
});
const version = (from: string, hours: number, sha256: string) => ({
  from,
  sha256,
  type: 'file',
  taken: ago(hours),
  class: from.startsWith('__') ? 'replication' : 'manual',
});
const LIVE = version('live', 0, 'new');

interface Site {
  readonly typed?: object;
  readonly backups?: readonly object[];
  readonly versions?: readonly object[];
  readonly reader?: object;
  readonly nodes?: object;
}

async function suggested(option: typeof suggestingPathOption | typeof suggestingVersionOption, site: Site) {
  const { typed, backups = [backup(10), backup(34)], versions = [LIVE] } = site;
  const reader = {
    nodes: async () => [{ name: 'ovh1', online: true }],
    storages: async () => [{ id: 'pbs', type: 'pbs' }],
    backups: async () => ({ found: backups }),
    backupOwner: async () => GUEST,
    guestDetail: async () => GUEST,
    backupFiles: async (_node: string, _storage: string, volid: string) => files('kept', volid.replace(/.*\//, '')),
    ...site.reader,
  };
  const show = async () => ({ names: files('kept', 'new') });
  const choices = await option.suggestInGuest(
    GUEST as never,
    {
      reader,
      nodes: { has: () => true, show, versions: async () => ({ versions }), ...site.nodes },
      typed: { path: '/a/', ...typed },
      clock: { now: () => NOW * 1000 },
      zone: 'UTC',
      remembered: (_key: string, _keptMs: number, read: () => unknown) => read(),
    } as never,
  );
  return choices.map(({ value }) => value).join(' ');
}

// biome-ignore format: this is a table
test.each<[string, Site, string]>([
  ['begin with what only the newest backup has', {}, '/a/10 /a/kept /a/new'],
  ['come from the backup of the typed day', { typed: { from: 'yesterday' } }, '/a/34 /a/kept /a/new'],
  ['or from the one that is named', { typed: { from: 'pbs:backup/ct/103/34' } }, '/a/34 /a/kept /a/new'],
  ['skip a damaged backup', { backups: [backup(10, { verified: 'failed' }), backup(34)] }, '/a/34 /a/kept /a/new'],
  ['have nothing of an earlier guest', { reader: { backupOwner: async () => ({ name: 'payroll', mac: 'BB' }) } }, '/a/kept /a/new'],
  ['do without a server that fails', { reader: { backupFiles: silent } }, '/a/kept /a/new'],
  ['do without the current folder', { nodes: { show: silent } }, '/a/kept /a/10'],
  ['do without the node account', { nodes: { has: () => false } }, '/a/kept /a/10'],
  ['list no folder of keys in a backup', { typed: { path: '/etc/ssl/private/' }, nodes: { show: silent } }, ''],
])('suggested paths %s', async (_, site, expected) => expect(await suggested(suggestingPathOption, site)).toBe(expected));

const hourly = [1, 2, 3, 4, 5].map((hours) => version(`h${hours}`, hours, `old ${hours}`));

// biome-ignore format: this is a table
test.each<[string, Site, string]>([
  ['begin with what differs, and end with what does not', { versions: [LIVE, version('__r', 0.1, 'new'), version('same', 1, 'new'), version('old', 20, 'old')] }, 'pbs:10 old pbs:34 same'],
  ['leave room for backups', { versions: [LIVE, ...hourly] }, 'h1 h2 h3 h4 pbs:10 pbs:34 h5'],
  ['end with a content that only replication has kept', { versions: [LIVE, version('__r', 0.1, 'old')] }, 'pbs:10 pbs:34 __r'],
  ['call that latest where nothing else is saved', { versions: [LIVE, version('__r', 0.1, 'old')], backups: [] }, 'latest'],
  ['have the backups while the node is silent', { nodes: { versions: silent } }, 'pbs:10 pbs:34'],
  ['have no backups for a bind mount', { nodes: { versions: async () => ({ versions: [LIVE, hourly[0]], bind: {} }) } }, 'h1'],
])('suggested versions %s', async (_, site, expected) => expect(await suggested(suggestingVersionOption, site)).toBe(expected));
