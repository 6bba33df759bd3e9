import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeProgram, nodeVerbs } from '../../../adapters/ssh/agent/program.ts';
import { ALL_VMIDS, type NodeSetupOptions, nodeSetup } from '../../../adapters/ssh/setup.ts';
import { describeKeyRights, describeSetup, PROGRAM_FILE, withoutProgram } from '../../../adapters/ssh/setup-summary.ts';
import { nodeUpdateScript } from '../../../adapters/ssh/setup-upkeep.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

const usual = { publicKey: `ssh-ed25519 ${'A'.repeat(68)} bascule`, vmids: ALL_VMIDS, verbs: nodeVerbs() };
const setupWith = (options: Partial<NodeSetupOptions> = {}) => nodeSetup({ ...usual, ...options });

test('the summary names every account and every place that the script writes, in lines of a small terminal', () => {
  const setup = setupWith({ account: 'robot', jump: 'gate' });
  const summary = describeSetup(setup);
  const written = withoutProgram(setup.script).match(/(?<=^put |-m 0755 (\S+ )?)\/\S+/gm)!;
  expect(written).toHaveLength(7);
  for (const path of written) expect(summary).toContain(path.replace(/\/robot$/, ''));
  expect(summary).toMatch(/the account robot .*\n.*the account gate /);
  expect(describeSetup(setupWith())).not.toContain('bascule-jump');
  expect(summary.split('\n').filter((line) => line.length > 80)).toEqual([]);
});

test('no verb of the node program is left out of the summary', () => {
  const site = setupWith().site;
  const summaryOf = (verbs: string[]) => describeKeyRights({ ...site, verbs });
  expect(usual.verbs.filter((verb) => summaryOf([verb]) === summaryOf([]))).toEqual([]);
  expect(summaryOf(['file.show'])).not.toContain('be root');
});

test('the summary promises nothing that the limits allow', () => {
  expect(describeSetup(setupWith())).toContain('grant access in privileged containers or in VMs');
  const withVms = describeSetup(setupWith({ vmids: ['100-299'], vms: ['200-299'] }));
  expect(withVms).toContain('be root in all unprivileged containers among 100-299, and in the VMs 200-299');
  expect(withVms).toContain('or in other VMs');
  const privileged = describeSetup(setupWith({ privileged: ['105'] }));
  expect(privileged).toContain('From the privileged containers 105, it can become root on the node.');
  expect(privileged).not.toContain('never');
});

test.each([
  ['set-up', setupWith().script],
  ['update', nodeUpdateScript()],
])('the installer of the %s is short, and takes only the right program from beside it', (_, script) => {
  const { folder } = openTempFolder();
  const lines = withoutProgram(script).split('\n');
  expect(lines.length).toBeLessThan(200);
  expect(lines.filter((line) => !script.includes(line))).toHaveLength(1);
  // The other lines write below /etc.
  const taking = lines.filter((line) => line.includes(PROGRAM_FILE) || line.includes('sha256sum --check'));
  writeFileSync(join(folder, 'installer.sh'), ['set -eu', `work='${folder}'`, ...taking].join('\n'));
  const statusWith = (program: string) => {
    writeFileSync(join(folder, PROGRAM_FILE), program);
    return spawnSync('sh', [join(folder, 'installer.sh')]).status;
  };
  expect(statusWith(nodeProgram())).toBe(0);
  expect(statusWith(`${nodeProgram()}#`)).toBe(1);
});
