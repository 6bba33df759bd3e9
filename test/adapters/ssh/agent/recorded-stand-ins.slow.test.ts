import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type Ran, recording, recordingNames, zfsRows } from './recordings.ts';
import { openTestNode } from './test-node.ts';
import { run } from './world.ts';

/** The stand-ins for the node's programs are put into states of the real node, and print what the real ones printed. */

function standIns() {
  const node = openTestNode();
  const play = async ({ name, args }: Pick<Ran, 'name' | 'args'>) => {
    const { code, stdout, stderr } = await run(args, '', join(node.folder, name));
    return { code, out: stdout, err: stderr };
  };
  return { node, play };
}

const said = ({ code, out = '', err = '' }: Ran) => ({ code, out, err });
const ran = (name: string, word: string): Ran =>
  recording(name).programs.find((one) => one.name === word || one.args.includes(word))!;
const table = (rows: readonly Record<string, string>[], columns: string): string =>
  rows.map((row) => `${columns.replace(/\w+/g, (column) => row[column]!).replaceAll(',', '\t')}\n`).join('');

const SIZES = ['used', 'refer', 'available', 'usedbysnapshots'];

/** Sizes move between two calls of zfs while anything on the pool writes, so they only have to be near. */
function cells({ args }: Ran, text: string, size: (bytes: number) => unknown = Number) {
  const columns = args[args.indexOf('-o') + 1]!.split(',');
  return text
    .split('\n')
    .map((line) => line.split('\t').map((cell, at) => (SIZES.includes(columns[at]!) ? size(Number(cell)) : cell)));
}

test('the zfs of the everyday tests lists and tells what ZFS did', async () => {
  const { node, play } = standIns();
  const names = recordingNames().filter((name) => /^(zfs|quota|guest)\//.test(name) && recording(name).zfs);
  expect(names.length).toBeGreaterThan(10);
  for (const name of names) {
    const rows = zfsRows(recording(name));
    const snapshots = rows.filter(({ type }) => type === 'snapshot').sort((a, b) => +a.createtxg! - +b.createtxg!);
    const datasets = rows.filter(({ type }) => type !== 'snapshot');
    node.write('datasets', table(datasets, 'name,type,used,refer,mounted,mountpoint,available,usedbysnapshots'));
    node.write('snapshots', table(snapshots, 'name,creation,used,refer,guid,userrefs'));
    for (const call of recording(name).programs.filter((one) => one.name === 'zfs')) {
      const asked = datasets.find((row) => row.name === call.args.at(-1));
      if (call.args[0] === 'get') for (const file of ['refquota', 'written']) node.write(file, `${asked![file]}\n`);
      const { code, out } = await play(call);
      expect.soft({ code, cells: cells(call, out) }, `${name}: zfs ${call.args.join(' ')}`).toEqual({
        code: call.code,
        cells: cells(call, call.out ?? '', (bytes) => expect.closeTo(bytes, -8)),
      });
    }
  }
});

test('the zfs of the system tests lists a volume and its snapshots as ZFS did', async () => {
  const { node } = standIns();
  const recorded = recording('zfs/kinds-of-snapshots');
  const volume = 'rpool/data/subvol-301-disk-0';
  for (const { name } of zfsRows(recorded))
    if (name!.startsWith(`${volume}@`))
      mkdirSync(join(node.folder, name!.replace('@', '/.zfs/snapshot/')), { recursive: true });
  const script = readFileSync(join(import.meta.dirname, '../../../system/node/zfs'), 'utf8');
  node.write('system-zfs', script.replace(/^pool=.*/m, `pool=${node.folder}/rpool/data`));
  // Its folders have neither sizes nor times nor an order of their own.
  const form = (text: string) =>
    text
      .replaceAll(node.folder, '')
      .replace(/\t\d+(?=\t|$)/gm, '\tNUMBER')
      .split('\n')
      .filter((line) => line.startsWith(volume))
      .sort();
  const calls = recorded.programs.filter(({ name }) => name === 'zfs');
  expect(calls).toHaveLength(2);
  for (const { args, out = '' } of calls)
    expect(form((await run([join(node.folder, 'system-zfs'), ...args], '', '/bin/sh')).stdout)).toEqual(form(out));
});

test('lxc-info tells a running, a frozen and an unknown container', async () => {
  const { node, play } = standIns();
  const running = ran('accounts/users', 'lxc-info');
  expect(await play(running)).toEqual(said(running));
  node.write('state', 'FROZEN\n');
  expect(await play(running)).toEqual(said(ran('accounts/users-frozen', 'lxc-info')));
  rmSync(join(node.folder, 'state'));
  const unknown = ran('guest/return', 'lxc-info');
  expect(await play(unknown)).toEqual(said(unknown));
});

test('ping ends as the real one, with an answer and without', async () => {
  const { node, play } = standIns();
  const [answered, silent] = [ran('guest/adopt-node-answers', 'ping'), ran('guest/adopt', 'ping')];
  expect((await play(silent)).code).toBe(silent.code);
  node.write('answering', `${answered.args.at(-1)}\n`);
  expect((await play(answered)).code).toBe(answered.code);
});

test('nginx prints its files as the real one, and refuses the same file in the same words', async () => {
  const { node, play } = standIns();
  const printed = ran('proxy/site', '-T');
  const [, ...parts] = printed.out!.split(/^# configuration file (.+):\n/m);
  const [main, behind] = ['/etc/nginx/nginx.conf', '/etc/nginx/conf.d/behind.conf'];
  const text = (path: string) => parts[parts.indexOf(path) + 1]!;
  mkdirSync(node.inside('etc/nginx/conf.d'), { recursive: true });
  for (const path of [main, behind]) node.write(`root${path}`, text(path).slice(0, -1));
  const out = [main, behind].map((path) => `# configuration file ${path}:\n${text(path)}`).join('');
  expect(await play(printed)).toMatchObject({ code: printed.code, out });

  node.write(`root${behind}`, 'server {\n');
  const refused = ran('proxy/sites-invalid', '-T');
  // Debian's build puts a time and its process before the words.
  const words = (err = '') => err.replace(/^.*\[emerg\] (\d+#\d+: )?/, '');
  const { code, err } = await play(refused);
  expect({ code, err: words(err) }).toEqual({ code: refused.code, err: words(refused.err) });
});
