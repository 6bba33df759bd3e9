import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import {
  allowing,
  type Call,
  CT,
  CT_CONFIG,
  eachTestHasNode,
  everything,
  expectFailure,
  expectRefusal,
  FOLDER,
  failing,
  type Given,
  give,
  HANGING,
  link,
  type Row,
  resultOf,
  STOPPED,
} from '../scenario.ts';

/** ct.mount gives a folder of the node only to a container that the bot has just made. */

const marker = 'bascule:run-1';
const DATA = { name: 'data', source: '/usr/share', path: '/data' };
const SETTING = '/usr/share,mp=/data,replicate=0';
const argsFor = (setting: string) => ({
  vmid: 103,
  marker,
  name: 'data',
  sha256: createHash('sha256').update(setting).digest('hex'),
});
const ARGS = argsFor(SETTING);
const MOUNT: Call = ['ct.mount', ARGS];

const listing = (more: object): Given => allowing({ mounts: [{ ...DATA, ...more }] });
const marked = (lines = ''): Given => ({ [CT]: `#${marker}\n${CT_CONFIG}${lines}\n` });
const upid = (type: string, second = 5, user = 'bascule@pve!bot', vmid = 103) =>
  `UPID:ovh1:00000001:00000001:6B0000${second}0:${type}:${vmid}:${user}:`;
const tasks = (...upids: string[]): Given => ({
  'tasks/active': upids.map((one) => `${one} 0\n`).join(''),
  ...Object.fromEntries(upids.map((one) => [`tasks/0/${one}`, 'extracting\nTASK OK\n'])),
});
const CREATE = upid('vzcreate');
const NOT_NEW = 'forbidden: its last task is not a finished create';

eachTestHasNode({
  'machine/usr/share': FOLDER,
  'tools/stat': 'exec /usr/bin/stat "$@"',
  ...STOPPED,
  ...marked(),
  ...listing({}),
  ...tasks(upid('vzdestroy', 4), CREATE),
});

test('a new container gets the mount once, beside its disks and with its protection', async () => {
  await give({ ...marked('mp0: tank:subvol-103-disk-1,mp=/srv'), ...listing({ readOnly: true, shared: true }) });
  const args = { ...argsFor(`${SETTING},ro=1,shared=1`), protect: true };
  expect((await resultOf('hello', {})).allowances.mounts).toEqual([
    { ...DATA, readOnly: true, shared: true, sha256: args.sha256 },
  ]);
  await resultOf('ct.mount', args, 'dry-run');
  expect(await resultOf('ct.mount', args, 'probe')).toMatchObject({ state: 'absent' });
  expect(await resultOf('ct.mount', args)).toMatchObject({ key: 'mp1', changed: true });
  expect(everything()[CT]).toContain(`mp1: ${SETTING},ro=1,shared=1\nprotection: 1\n`);
  expect(await resultOf('ct.mount', args)).toMatchObject({ key: 'mp1', changed: false });
  await give(allowing({}));
  expect(await resultOf('ct.mount', args, 'probe')).toMatchObject({ state: 'already' });
});

test('an older container gets no mount, whatever its description says', async () => {
  await give(tasks(upid('vzcreate', 5, 'bascule@pve!bot', 104)));
  await expectRefusal(MOUNT, NOT_NEW);
});

// biome-ignore format: this is a table
test.each<Row>([
  ['a node without the list mounts nothing', allowing({}), MOUNT, 'forbidden: lists no mount data'],
  ['a request names no path', {}, ['ct.mount', { ...ARGS, name: '/etc' }], 'bad-input: name'],
  ['an entry that has changed since the plan is not used', listing({ source: '/usr' }), MOUNT, 'changed: since the plan'],
  ['a privileged container gets none, even if root has opened it', { ...marked('unprivileged: 0'), ...allowing({ mounts: [DATA], privileged: [103] }) }, MOUNT, 'forbidden: privileged'],
  ['a container that maps the node’s root gets none', marked('lxc.idmap: u 0 0 1'), MOUNT, 'forbidden: privileged'],
  ['the container of another run gets none', { [CT]: CT_CONFIG }, MOUNT, 'forbidden: does not carry'],
  ['a locked container gets none', marked('lock: create'), MOUNT, 'conflict: locked (create)'],
  ['a running container gets none', { state: 'RUNNING\n' }, MOUNT, 'conflict: it is running'],
  ['a container that has run gets none', tasks(CREATE, upid('vzstart', 6)), MOUNT, NOT_NEW],
  ['a task in the second of the create counts as later', tasks(CREATE, upid('vzdestroy')), MOUNT, NOT_NEW],
  ['a restored container gets none', tasks(upid('vzrestore')), MOUNT, NOT_NEW],
  ['a container of another token gets none', tasks(upid('vzcreate', 5, 'tofu@pve!ci')), MOUNT, NOT_NEW],
  ['a create that failed proves nothing', { [`tasks/0/${CREATE}`]: 'TASK OK\nTASK ERROR: full\n' }, MOUNT, NOT_NEW],
  ['a mount that pct refuses is not reported as set', { 'tools/pct': failing('no quorum') }, MOUNT, 'refused: no quorum'],
  ['a mount is in doubt when pct hangs', { 'tools/pct': HANGING }, MOUNT, 'in-doubt: it took too long'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('a container that is swapped after the checks gets none', async () => {
  await give({ 'tools/pct': `echo 'hostname: other' > $NODE/${CT}; exec $NODE/pct "$@"` });
  await expectFailure(MOUNT, 'refused: modified configuration');
});

test.for([
  ['gone', 'No such file'],
  ['link/inner', '/link is a link'],
  ['real/file', 'or a file'],
])('the source %s is refused before the container exists', async ([path, why]) => {
  const source = `/${path}`;
  await give({
    'machine/real/inner': FOLDER,
    'machine/real/file': '',
    'machine/link': link('real'),
    ...listing({ source }),
  });
  const args = { ...argsFor(`${source},mp=/data,replicate=0`), vmid: 150 };
  await expectRefusal(['ct.mount', args, 'dry-run'], `refused: ${why}`);
});

test('an entry with a fault allows nothing, and harms no other', async () => {
  const folders = ['/', 'tank:1', '/dev/sda', '//dev/sda', '/proc', '/a/../etc', '/a/.', '/a,ro=0', '/a\n', null];
  const faulty = [...folders.flatMap((one) => [{ source: one }, { path: one }]), { readonly: true }, { shared: 'no' }];
  await give(
    allowing({ mounts: [...faulty.map((more) => ({ ...DATA, ...more })), { ...DATA, path: '/data/' }, DATA] }),
  );
  const { mounts, faults } = (await resultOf('hello', {})).allowances;
  expect(mounts).toMatchObject([DATA]);
  expect(faults).toHaveLength(faulty.length + 1);
  expect(faults[0]).toBe('mounts[0] (data) has no valid source');
});
