import { beforeAll, expect, test } from 'vitest';
import { type Container, container } from './container.ts';
import { machine, refusal } from './machine.ts';

/** An undo keeps new work, and a full volume blocks nothing for good. */

const vmid = 504;
const STAMP = '20261121T003152Z';
let ct: Container;

const restore = (name: string) =>
  machine.ask('file.restore', { vmid, run: name, path: `/${name}`, from: 's1', overwrite: true, stamp: STAMP });
const undo = (name: string) => machine.ask('file.undo', { vmid, run: name });
const page = (name: string): string => `${ct.root}/${name}/a/b/page`;
const record = (name: string): string => `/var/lib/bascule-node/restores/${vmid}-${name}.json`;
/** Takes out of a record what a program before 1.5.0 did not write. */
const older = (name: string): string => `sed -i -E 's/,"(tree|dataset)":"[^"]*"//g' ${record(name)}`;

beforeAll(async () => {
  ct = await container(vmid, { system: 'none' });
  await machine.sh(`
    rm -f /var/lib/bascule-node/restores/${vmid}-*; cd ${ct.root}
    for name in edited owner read full; do mkdir -p $name/a/b; echo old > $name/a/b/page; done
    chmod -R go+rX .; chown -R 100000:100000 .; zfs snapshot ${ct.dataset}@s1
    for file in */a/b/page; do echo now > $file; done`);
});

test.each([
  ['edited', (file: string) => `touch -r ${file} /run/time; echo new > ${file}; touch -r /run/time ${file}`],
  ['owner', (file: string) => `chown 100033 ${file}; ${older('owner')}`],
])('a folder with a change deep inside is not undone: %s', async (name, change) => {
  await restore(name);
  await machine.sh(change(page(name)));
  expect(await refusal(undo(name))).toMatchObject({ kind: 'changed', why: `something in /${name} was changed since` });
});

test('a folder that was only read is undone, also after its volume was mounted anew', async () => {
  await restore('read');
  await machine.sh(`cat ${page('read')}; zfs unmount ${ct.dataset}; zfs mount ${ct.dataset}`);
  await undo('read');
  expect(await machine.sh(`cat ${page('read')}`)).toBe('now\n');
});

test('a full volume changes nothing, and the undo works once there is space, whatever an older program wrote down', async () => {
  await restore('full');
  await machine.sh(`
    zfs set refquota=4M ${ct.dataset}
    dd if=/dev/urandom of=${ct.root}/filler bs=128k status=none 2> /dev/null || true; zpool sync rpool
    if mv ${ct.root}/filler ${ct.root}/moved; then exit 1; fi`);
  const unchanged = { kind: 'conflict', next: 'free some space and try again; nothing was changed' };
  expect(await refusal(undo('full'))).toMatchObject(unchanged);
  await machine.sh(`
    rm ${ct.root}/filler; zpool sync rpool
    ${older('full')}; sed -i 's/"state":"done"/"state":"undoing"/' ${record('full')}`);
  expect((await undo('full')).changed).toBe(true);
  expect(await machine.sh(`cat ${page('full')}`)).toBe('now\n');
});
