import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { root } from '../integration/manual/pages.ts';
import { IS_FULL_RUN } from '../support/setup/extent.ts';
import { endAll, run } from './clean-install.ts';
import { reasonToSkip } from './node/real-node.ts';

test.skipIf(!IS_FULL_RUN || reasonToSkip())(
  'a team without root logins installs, rotates, upgrades and removes, and then no old secret opens anything',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'bascule-life-'));
    const namespaces = ['--net', '--uts', '--pid', '--mount-proc', '--kill-child'];
    const story = join(import.meta.dirname, 'life-cycle/story.ts');
    const { out, ended } = run(['unshare', ...namespaces, process.execPath, story, folder], { cwd: root });
    onTestFinished(() => {
      endAll();
      rmSync(folder, { recursive: true });
    });
    expect(await ended, out()).toBe(0);
  },
  600_000,
);
