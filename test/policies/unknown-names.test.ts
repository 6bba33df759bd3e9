import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { commands } from '../../handlers/index.ts';
import { lintPolicies, loadPolicies } from '../../policies/index.ts';

test('a misspelt danger in a site policy gets a remark from the check, and a warning at the start', () => {
  const siteDir = mkdtempSync(join(tmpdir(), 'bascule-dangers-'));
  onTestFinished(() => rmSync(siteDir, { recursive: true }));
  writeFileSync(
    join(siteDir, 'site.cedar'),
    `@id("site.backup-first") forbid (principal, action == Action::"ct.destroy", resource)
    when { context.riskCodes.containsAny(["prod-tag", "no-recent-backups"]) };`,
  );
  const options = { preset: 'team', roles: {}, actions: commands, siteDir } as const;
  const says = 'names the danger no-recent-backups, which no plan has: the nearest code is no-recent-backup';
  expect(lintPolicies(options)).toMatchObject([{ policy: 'site.backup-first', says }]);
  const warn = vi.fn();
  loadPolicies(options, { warn });
  expect(warn.mock.calls).toMatchObject([[{ line: 1 }, `the policy site.backup-first ${says}`]]);
});
