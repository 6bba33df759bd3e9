import { expect, test, vi } from 'vitest';
import type { OptionValues } from '../../../../src/cli/option-values.ts';
import { runUninstall } from '../../../../src/cli/uninstall/index.ts';
import { openInstallation, SECRET } from '../init/replace/installation.ts';

test('uninstall names the webhook of a Backup Server, and a user that the site has made', async () => {
  const { at, setUp } = openInstallation();
  const vault = { cluster: 'off', url: 'https://pbs.invalid:8007', token: 'bot@pbs!look:x', hookSecret: SECRET };
  setUp({ pbs: { vault }, hooks: { port: 0 } }, 'a-secret-of-hooks-0123');
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  await runUninstall({ config: at('bascule.yaml'), script: true } as OptionValues);
  const [, left] = write.mock.calls.join('').split('Left for you');
  write.mockRestore();
  expect(left).toMatch(/webhook on the Backup Server vault.*matcher delete all-to-bascule.*webhook delete bascule/);
  expect(left?.match(/Delete the user \S+/g)).toEqual(['Delete the user bot@pbs']);
  expect(left).toContain('Snapshots, backups, kept disks');
});
