import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { describe, expect, test } from 'vitest';
import { asOwnerOf } from '../../../src/cli/without-root.ts';
import { BUNDLED_MAIN } from '../../support/bundled-main.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

const BOT = 4242;

/** The bot owns `var`, and only root can enter `of-root`. */
function installation() {
  const { folder, at } = openTempFolder();
  chmodSync(folder, 0o755);
  for (const name of ['var', 'of-root']) mkdirSync(at(name), { mode: 0o700 });
  chownSync(at('var'), BOT, BOT);
  writeFileSync(at('bascule.yaml'), "clusters: { off: { urls: ['https://127.0.0.1:1'], token: a@pve!b=c } }", {
    mode: 0o600,
  });
  const bascule = (...words: string[]) =>
    spawnSync(process.execPath, [BUNDLED_MAIN, ...words, '--config', at('bascule.yaml')], { encoding: 'utf8' });
  return { at, bascule };
}

describe.skipIf(process.getuid?.() !== 0)('under sudo', () => {
  test('a link that appears while root works on the store leads to nothing of root’s', async () => {
    const { at } = installation();
    const followLink = asOwnerOf(at('var/bascule.sqlite'), () => {
      expect([process.geteuid?.(), process.getgroups?.()]).toEqual([BOT, [BOT]]);
      symlinkSync(at('of-root/new'), at('var/bascule.sqlite'));
      writeFileSync(at('var/bascule.sqlite'), '');
    });
    await expect(followLink).rejects.toThrow('EACCES');
    expect([process.geteuid?.(), process.getegid?.()]).toEqual([0, 0]);
  });

  test('PostgreSQL’s driver is loaded before root is given up, since the package may lie in root’s home', () => {
    const { at } = installation();
    writeFileSync(
      at('bascule.yaml'),
      `clusters: {}\nstore: { url: 'postgres://bot@${encodeURIComponent(at('var'))}/bascule' }`,
    );
    const hook = `require('node:module').registerHooks({ load(url, context, next) {
      if (url.startsWith('file:') && process.geteuid() !== 0) process.exit(13);
      return next(url, context);
    } });`;
    writeFileSync(at('closed-package.cjs'), hook);
    const words = ['audit', 'rotate', '--config', at('bascule.yaml')];
    const ran = spawnSync(process.execPath, ['--require', at('closed-package.cjs'), BUNDLED_MAIN, ...words]);
    expect([ran.status, String(ran.stderr)]).toEqual([1, expect.stringContaining('The store was not opened')]);
  });

  test.each([
    ['the service’s store, and stays its account', 'var/lib/bascule', BOT],
    ['any other store as its owner', 'var', 0],
  ])('start opens %s', (_, folder, uidAtEnd) => {
    const { at } = installation();
    mkdirSync(at(folder), { recursive: true });
    chownSync(at(folder), BOT, BOT);
    const store = at(`${folder}/bascule.sqlite`);
    writeFileSync(at('of-root/other.sqlite'), '');
    symlinkSync(at('of-root/other.sqlite'), store);
    lchownSync(store, BOT, BOT);
    const slack = "{ botToken: xoxb-1, appToken: xapp-1, apiUrl: 'http://127.0.0.1:1/' }";
    writeFileSync(at('bascule.yaml'), `\nslack: ${slack}\nstore: { file: ${store} }`, { flag: 'a' });
    writeFileSync(at('uid.cjs'), "process.on('exit', () => console.error('uid', process.getuid()));");
    const words = ['--require', at('uid.cjs'), BUNDLED_MAIN, 'start', '--config', at('bascule.yaml')];
    const ran = spawnSync(process.execPath, words, { env: { ...process.env, BASCULE_ROOT: at('') }, timeout: 60_000 });
    expect(String(ran.stderr)).toMatch(new RegExp(`The store was not opened.*uid ${uidAtEnd}`, 's'));
    expect(statSync(at('of-root/other.sqlite')).size).toBe(0);
  });

  test('backups go to and come from root’s folder, and no verb opens a database of root’s as the store', () => {
    const { at, bascule } = installation();
    const succeeded = { status: 0, stderr: '' };
    expect(bascule('audit', 'rotate')).toMatchObject(succeeded);
    expect(bascule('backup', at('of-root/backup.gz'))).toMatchObject(succeeded);
    for (const name of readdirSync(at('var'))) rmSync(at(`var/${name}`), { recursive: true });
    expect(bascule('restore', at('of-root/backup.gz'))).toMatchObject(succeeded);
    const [store, other] = [at('var/bascule.sqlite'), at('of-root/other.sqlite')];
    expect([store, at('var/keys/audit.key'), at('of-root/backup.gz.keys')].map((path) => statSync(path).uid)).toEqual([
      BOT,
      BOT,
      0,
    ]);

    renameSync(store, other);
    chownSync(other, 0, 0);
    symlinkSync(other, store);
    lchownSync(store, BOT, BOT);
    const before = readFileSync(other);
    for (const words of [
      ['backup', at('second.gz')],
      ['audit', 'rotate'],
      ['audit', 'verify'],
      ['audit', 'export'],
    ])
      expect(bascule(...words), words.join(' ')).toMatchObject({
        status: 1,
        stderr: expect.stringContaining('Next: '),
      });
    expect(readFileSync(other).equals(before)).toBe(true);
  });
});
