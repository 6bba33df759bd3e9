import { randomUUID } from 'node:crypto';
import { beforeAll, describe, expect, test } from 'vitest';
import { type Container, CT_ROOT, container } from './container.ts';
import { machine, NODE, refusal } from './machine.ts';
import { record } from './record.ts';
import { fingerprint, richFolder } from './rich-folder.ts';
import { DAILY } from './zfs.ts';

const STAMP = '20261226T030000Z';

function restore(vmid: number, path: string, more: object = {}) {
  const run = randomUUID();
  return { vmid, run, path, from: DAILY, overwrite: true, stamp: STAMP, ...more };
}

describe.each([
  ['running', 320],
  ['stopped', 321],
] as const)('a %s container with two volumes of one name', (state, vmid) => {
  const dataset = `tank/subvol-${vmid}-disk-0`;
  const data = `/${dataset}`;
  let ct: Container;

  beforeAll(async () => {
    ct = await container(vmid, { mounts: [`tank:subvol-${vmid}-disk-0,mp=/srv/data`] });
    await machine.sh(`
      mkdir -p ${ct.root}/etc/app ${data}/etc/app
      echo 'root then' > ${ct.root}/etc/app/x.conf
      echo 'data then' > ${data}/etc/app/x.conf
      chown -R ${CT_ROOT}:${CT_ROOT} ${ct.root}/etc/app ${data}/etc
      ${richFolder(`${data}/site`)}
      zfs snapshot ${ct.dataset}@${DAILY}
      zfs snapshot ${dataset}@${DAILY}
      echo 'root now' > ${ct.root}/etc/app/x.conf
      echo 'data now' > ${data}/etc/app/x.conf`);
    if (state === 'running') await ct.start();
    return () => ct.remove();
  });

  const texts = () => machine.sh(`cat ${ct.root}/etc/app/x.conf ${data}/etc/app/x.conf`);

  test('shows the files of the volume that the path lies on', async () => {
    const path = '/srv/data/etc/app/x.conf';
    expect(await machine.reader.versions(NODE, vmid, { path })).toMatchObject({
      dataset,
      versions: [
        { from: 'live', size: 9, uid: 0 },
        { from: DAILY, size: 10, class: 'autosnap' },
      ],
    });
    expect(await machine.reader.show(NODE, vmid, { path }, DAILY)).toMatchObject({ text: 'data then\n' });
    expect(await refusal(machine.reader.show(NODE, vmid, { path: '/srv/data/etc/shadow' }, 'live'))).toMatchObject({
      kind: 'not-found',
    });
  });

  test('gets back the file that was asked for, and not its namesake on the other volume', async () => {
    const asked = restore(vmid, '/srv/data/etc/app/x.conf');
    expect(await machine.ask('file.restore', asked)).toMatchObject({
      restored: asked.path,
      kept: `${asked.path}.before-restore-${STAMP}`,
    });
    expect(await texts()).toBe('root now\ndata then\n');
    expect(await machine.ask('file.restore', asked, { mode: 'probe' })).toMatchObject({ state: 'done' });

    await machine.ask('file.undo', { vmid, run: asked.run });
    expect(await texts()).toBe('root now\ndata now\n');
  });

  test('gets a copy that its owner alone can read, without setuid or capabilities', async () => {
    const file = `${ct.root}/etc/app/tool`;
    await machine.sh(`
      echo then > ${file}
      chown ${CT_ROOT + 1000}:${CT_ROOT + 1000} ${file}
      chmod 6755 ${file}
      setcap -n ${CT_ROOT} cap_net_raw+ep ${file}
      zfs snapshot ${ct.dataset}@owned`);
    const asked = restore(vmid, '/etc/app/tool', { from: 'owned', overwrite: false, keepOwner: true });
    const copy = `${ct.root}${(await machine.ask('file.restore', asked)).restored}`;
    expect(await machine.sh(`stat -c '%u %a' ${copy}; getcap ${copy}; zfs destroy ${ct.dataset}@owned`)).toBe(
      `${CT_ROOT + 1000} 700\n`,
    );
  });

  test('gets a copy whose name begins with a dot, which the undo finds', async () => {
    const asked = restore(vmid, '/etc/app/x.conf', { overwrite: false, hideCopy: true });
    expect(await machine.ask('file.restore', asked)).toMatchObject({ restored: `/etc/app/.x.conf.restored-${STAMP}` });
    const { aside } = await machine.ask('file.undo', { vmid, run: asked.run });
    expect(await machine.sh(`cat ${ct.root}${aside}; rm ${ct.root}/etc/app/.x.conf.undone-${STAMP}`)).toBe(
      'root then\n',
    );
  });

  test('gets a copy beside a file of its root disk, for root alone', async () => {
    const { restored } = await machine.ask('file.restore', restore(vmid, '/etc/app/x.conf', { overwrite: false }));
    expect(await machine.sh(`stat -c '%u %a' ${ct.root}${restored}; cat ${ct.root}${restored}`)).toBe(
      `${CT_ROOT} 600\nroot then\n`,
    );
    expect(await texts()).toBe('root now\ndata now\n');
  });

  test('gets a deleted folder back with its owners, ACLs, capabilities, links and holes', async () => {
    const before = await fingerprint(`${data}/site`);
    await machine.sh(`rm -r ${data}/site`);
    expect(await machine.reader.stat(NODE, vmid, { path: '/srv/data/site' }, DAILY)).toMatchObject({
      type: 'directory',
      uid: 33,
      complete: true,
    });
    await machine.ask('file.restore', restore(vmid, '/srv/data/site'));
    expect(await fingerprint(`${data}/site`)).toBe(before);
  });
});

describe('a container with one disk', () => {
  const vmid = 322;
  let ct: Container;

  beforeAll(async () => {
    ct = await container(vmid, { system: 'none' });
    await machine.sh(`
      cd ${ct.root}
      echo first > note
      ln -s /etc link
      head -c 8M /dev/urandom > large
      chown -h ${CT_ROOT}:${CT_ROOT} *
      zfs snapshot ${ct.dataset}@${DAILY}
      echo second > note
      zfs snapshot '${ct.dataset}@before upgrade'
      echo third > note
      zfs create -p rpool/backup
      zfs send ${ct.dataset}@${DAILY} | zfs recv rpool/backup/subvol-${vmid}-disk-0`);
    return () => ct.remove();
  });

  test('is not shown the copy that sorts before its disk', async () => {
    const answer = await record('file/copy-that-sorts-first', 'file.show', { vmid, path: '/note', from: 'live' });
    expect(answer).toMatchObject({ result: { text: 'third\n' } });
  });

  test('gets a file back from a snapshot with a blank in its name', async () => {
    expect(await record('file/name-with-blank', 'file.versions', { vmid, path: '/note' })).toMatchObject({
      result: { versions: [{ from: 'live' }, { from: 'before upgrade' }, { from: DAILY }] },
    });
    await machine.ask('file.restore', restore(vmid, '/note', { from: 'before upgrade' }));
    expect(await machine.sh(`cat ${ct.root}/note /rpool/backup/subvol-${vmid}-disk-0/note`)).toBe('second\nfirst\n');
  });

  test('gets a file back in its place, and the one of before by an undo', async () => {
    const asked = { ...restore(vmid, '/note'), run: 'recorded', stamp: '20261226T040000Z' };
    expect(await record('file/stat', 'file.stat', { vmid, path: '/note', from: DAILY })).toMatchObject({
      result: { type: 'file', size: 6, uid: 0 },
    });
    expect(await record('file/restore', 'file.restore', asked)).toMatchObject({ result: { changed: true } });
    expect(await machine.sh(`cat ${ct.root}/note`)).toBe('first\n');
    expect(await record('file/undo', 'file.undo', { vmid, run: asked.run })).toMatchObject({
      result: { back: '/note' },
    });
    expect(await machine.sh(`cat ${ct.root}/note`)).toBe('second\n');
  });

  test('cannot lead a look to the files of the node by a link', async () => {
    expect(
      await record('file/through-a-link', 'file.show', { vmid, path: '/link/hostname', from: DAILY }),
    ).toMatchObject({
      error: { kind: 'refused', why: expect.stringContaining('symbolic link') },
    });
  });

  test('gets nothing from a snapshot that is another one than the approved', async () => {
    const failure = await refusal(machine.ask('file.restore', restore(vmid, '/large', { guid: '4711' })));
    expect(failure.kind).toBe('changed');
  });

  test('is left as it is when the file does not fit into its quota', async () => {
    const before = await machine.sh(`zfs set refquota=10M ${ct.dataset}; ls -Ail ${ct.root}`);
    expect(await refusal(machine.ask('file.restore', restore(vmid, '/large')))).toMatchObject({
      kind: 'conflict',
      why: expect.stringContaining('the volume is full'),
    });
    expect(await machine.sh(`ls -Ail ${ct.root}`)).toBe(before);
  });

  test('is not said to lack a file while its disk is not mounted', async () => {
    await machine.sh(`zfs unmount ${ct.dataset}`);
    expect(await record('file/not-mounted', 'file.versions', { vmid, path: '/note' })).toMatchObject({
      error: { kind: 'unavailable', next: `zfs mount ${ct.dataset}` },
    });
  });
});
