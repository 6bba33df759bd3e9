import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { programsOf } from './node/guest-tools.ts';

/** The scripts that the node program runs in guests, with each set of tools. Those for files are in vm-files.test.ts. */

const source = (path: string) => readFileSync(new URL(`../../adapters/ssh/agent/${path}`, import.meta.url), 'utf8');
const scriptIn = (module: string, name: string) =>
  new RegExp(`\\$${name} = <<'END';\n(.*?)\nEND\n`, 's').exec(source(`lib/Bascule/${module}.pm`))![1]!;

for (const tools of ['gnu', 'busybox', 'uutils']) {
  const isMissing = programsOf(tools).some(([, program]) => !existsSync(program));
  if (isMissing) console.log(`${tools} is not installed: the scripts of guests are not run with it`);

  describe.skipIf(isMissing)(`with ${tools}`, () => {
    let folder: string;
    const run = (script: string, args: string[], input = '') =>
      execFileSync('sh', ['-c', script, 'sh', ...args], {
        input,
        encoding: 'utf8',
        env: { PATH: `${folder}/bin:/usr/bin:/bin`, TZ: 'CET-1' },
      });

    beforeAll(() => {
      folder = mkdtempSync(join(tmpdir(), 'guest-'));
      mkdirSync(`${folder}/bin`);
      for (const [name, program] of programsOf(tools)) symlinkSync(program, `${folder}/bin/${name}`);
    });
    afterAll(() => rmSync(folder, { recursive: true }));

    test('a key file is written and replaced, and its home is listed', () => {
      const [homes, ssh] = [`${folder}/home`, `${folder}/home/olga/.ssh`];
      for (const text of ['old\n', 'new\n'])
        run(scriptIn('Guests/Inside', 'REPLACE'), [`${ssh}/keys`, `${ssh}/next`, '640'], text);
      const { mode, uid } = statSync(`${ssh}/keys`);
      expect([readdirSync(ssh), readFileSync(`${ssh}/keys`, 'utf8'), mode & 0o777]).toEqual([['keys'], 'new\n', 0o640]);
      expect(run(scriptIn('Access/Homes', 'LIST_HOMES'), ['/dev/null', homes])).toBe(
        `${homes}\n${uid}|directory|${homes}/olga\n${uid}|directory|${ssh}\n`,
      );
    });

    test('a key file is set aside without replacing an earlier one', () => {
      const keys = `${folder}/aside/keys`;
      for (const text of ['first\n', 'second\n']) {
        run(scriptIn('Guests/Inside', 'REPLACE'), [keys, `${keys}.next`, '600'], text);
        run(scriptIn('Access/Homes', 'SET_ASIDE'), [keys, `${keys}2`]);
      }
      expect(readdirSync(`${folder}/aside`).sort()).toEqual(['keys.former', 'keys.former.2']);
      expect(readFileSync(`${keys}.former`, 'utf8')).toBe('first\n');
    });

    test('a site’s script gets its value, and gives back its output and exit code', () => {
      const watch = source('scripts/watch.sh').replace('export PATH=', `export PATH=${folder}/bin:`);
      const lines = ['/bin/sh', '', 'echo "got $1"; exit 3', 'a b'].map(btoa);
      expect(run(watch, ['60', 'permit'], `1\n${lines.join('\n')}\n`)).toBe(`bascule exit 3 8\n${btoa('got a b\n')}\n`);
    });

    // Only an sshd before 9.1 needs local times, which is older than every distribution that comes with uutils.
    if (tools !== 'uutils')
      test('the end of a key is converted to local time and back', () => {
        expect(run(scriptIn('Access/Expiry', 'TO_LOCAL_TIME'), [], '2027-01-13 23:30:00\n')).toBe('20270114003000\n');
        expect(run(scriptIn('Access/Expiry', 'TO_SECONDS'), [], '2027-01-14 00:30:00\n')).toBe(
          `${Date.UTC(2027, 0, 13, 23, 30) / 1000}\n`,
        );
      });
  });
}
