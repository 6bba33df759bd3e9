import { describe, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import { type Around, answerOf } from '../../support/commands/call-command.ts';
import { filesOn } from '../../support/commands/fake-files.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { CONF, daily, files, now, VOLID, withBackups } from '../../support/commands/nginx-conf.ts';

const text = (card: Card): string => [card.title, ...(card.lines ?? []), ...(card.code ?? []), card.footer].join('\n');
const show = (given: Record<string, string>, around: Around = {}, world = withBackups()) =>
  answerOf('file show', { vmid: '103', path: CONF, ...given }, world, { nodes: filesOn(files), ...around });

describe('file show', () => {
  test('tells what it is, and how it differs from now', async () => {
    const card = await show({ from: daily.from });
    expect(card.facts).toEqual([
      { label: 'Type', value: 'file' },
      { label: 'Size', value: '12 B' },
      { label: 'Mode', value: '0644' },
      { label: 'Owner', value: 'uid 0, gid 0' },
      { label: 'Changed', value: expect.stringMatching(/^2026-11-0/) },
    ]);
    expect(card.code).toEqual(['@@ -1,1 +1,1 @@\n-timeout 60;\n+timeout 1;']);
    expect(text(card)).toContain('Changed since then: 1 line added (+), 1 removed (-).');
    expect(card).toMatchObject({ private: true, footer: `/pve file restore vmid:103 path:${CONF} from:${daily.from}` });
  });

  test('masks secrets, on both sides of the difference', async () => {
    const secret = {
      ...files,
      texts: { 'ovh1:live': 'a\npassword=HUNTER2new\n', [`ovh1:${daily.from}`]: 'a\npassword=HUNTER2old\n' },
    };
    const card = await show({ from: daily.from }, { nodes: filesOn(secret) });
    expect(JSON.stringify(card)).not.toContain('HUNTER2');
    expect(card.code?.[0]).toContain('-password=***secret-1***\n+password=***secret-2***');
    expect(text(card)).toContain('2 secrets hidden');
  });

  test('without the right to contents, nothing of them leaves the node', async () => {
    const asked: string[] = [];
    const card = await show({ from: daily.from }, { nodes: filesOn(files, asked), may: () => false });
    expect(asked).toEqual([`stat ovh1 ${CONF} ${daily.from}`]);
    expect(card.code).toBeUndefined();
    expect(text(card)).toContain('You may not see the contents of files (file.contents).');
  });

  test('of a path that says it holds secrets never shows contents', async () => {
    const asked: string[] = [];
    const card = await show({ path: '/etc/shadow.restored-20261115T120211Z' }, { nodes: filesOn(files, asked) });
    expect(asked[0]).toMatch(/^stat /);
    expect(text(card)).toContain('passwords or keys');
    expect(card.code).toBeUndefined();
  });

  test('reads a replica by its volume, and a backup through the API', async () => {
    expect((await show({ from: 'ovh3:gone' })).code?.[0]).toContain('-timeout 30;');
    const asked: string[] = [];
    const card = await show({ from: 'pbs:2026-11-14T01:00:01Z' }, { nodes: filesOn(files, asked) });
    expect(card.code?.[0]).toContain('-timeout 60;');
    expect(asked).toEqual([`show ovh1 ${CONF} live`]);
  });

  test('of a backup works without any access to nodes', async () => {
    const first = await show({ from: VOLID }, { nodes: fakeNodes([]) });
    expect(first.code, 'its mode is unknown').toBeUndefined();
    const card = await show({ from: VOLID, reveal: 'first-lines' }, { nodes: fakeNodes([]) });
    expect(card.code).toEqual(['timeout 60;']);
    expect(text(card)).toContain('Not compared with the current one: ovh1 has no node account');
  });

  test('of another container, which had the number when the backup was made, is nobody’s business', async () => {
    const world = withBackups();
    world.backupOwners[VOLID] = { name: 'payroll', mac: 'BC:24:11:99:99:99' };
    await expect(show({ from: VOLID }, {}, world)).rejects.toMatchObject({
      failure: { kind: 'changed', why: expect.stringContaining('is of another container, payroll') },
    });
    // Renamed, it is still the same one.
    world.backupOwners[VOLID] = { name: 'old-name', mac: 'BC:24:11:00:01:03' };
    expect((await show({ from: VOLID }, {}, world)).code?.[0]).toContain('-timeout 60;');
  });

  test('of a backup that is a further name of a file says that Proxmox does not send it', async () => {
    const world = withBackups();
    world.backupFiles[VOLID] = { [CONF]: { size: null } };
    await expect(show({ from: VOLID }, {}, world)).rejects.toMatchObject({
      failure: { why: expect.stringContaining('a hard link to another file') },
    });
  });

  test('lists a folder, says what is binary, and where a link leads', async () => {
    const answer = (shown: object) => ({
      ...filesOn(files),
      show: async () => ({ ...now, path: CONF, links: 1, ...shown }),
      stat: async () => ({ ...now, path: CONF, links: 1, ...shown, entries: 12, bytes: 4096, complete: true }),
    });
    const names = [
      { name: 'conf.d', type: 'directory', size: 4 },
      { name: 'a\u202Eb', type: 'file', size: 2048 },
    ];
    const folder = await show({}, { nodes: answer({ type: 'directory', names, whole: true }) });
    expect(folder.code).toEqual(['conf.d/\na\\u{202E}b  2 KiB']);
    expect(folder.facts).toContainEqual({ label: 'Contains', value: '12 names, 4 KiB' });
    expect(folder.lines).toEqual(['The names in its subfolders are counted, but not listed.']);
    expect(text(await show({}, { nodes: answer({ binary: true }) }))).toContain('This is not a text file.');
    const link = await show({}, { nodes: answer({ type: 'symlink', target: '/srv/x' }) });
    expect(link.facts).toContainEqual({ label: 'Link to', value: '/srv/x' });
  });

  test('lists a folder in a backup, but only for those who may read files', async () => {
    const folder = { path: '/etc/nginx', from: VOLID };
    const world = withBackups();
    world.backupFiles[VOLID] = {
      '/etc/nginx': { type: 'directory' },
      '/etc/nginx/twin': { size: null },
      [CONF]: { size: 12 },
    };
    expect((await show(folder, {}, world)).code).toEqual(['nginx.conf  12 B\ntwin']);
    const hidden = await show(folder, { may: () => false }, world);
    expect(text(hidden)).toContain('You may not see the names');
    expect(JSON.stringify(hidden)).not.toContain('nginx.conf');
  });

  test('says so if a folder cannot be listed, and where else to look', async () => {
    const shown = async () => ({ ...now, path: CONF, links: 1, type: 'directory' });
    const card = await show({}, { nodes: { ...filesOn(files), show: shown, stat: shown } });
    expect(text(card)).toMatch(/cannot be listed\.\nNext: open it in a snapshot or another backup: .*file versions/);
  });

  test.each([
    ['pbs:2026-01-01T01:00:01Z', 'no such backup'],
    ['pbs:backup/ct/999/2026-11-14T01:00:01Z', 'no such backup'],
    ['nope', 'has no snapshot nope'],
    ['ovh3:nope', 'has no snapshot nope'],
  ])('from:%s says what is not there', async (from, why) => {
    await expect(show({ from })).rejects.toMatchObject({
      failure: { kind: 'not-found', why: expect.stringContaining(why) },
    });
  });
});
