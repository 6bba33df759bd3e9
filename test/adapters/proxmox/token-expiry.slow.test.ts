import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { pveSetupScript } from '../../../adapters/proxmox/setup-block.ts';
import { paste } from './pasted-block.ts';

test.each([
  [{ 'max-lifetime': '7776000', 'require-expiry': 1 }, 90],
  [{ 'require-expiry': 1 }, 365],
  [{ 'require-expiry': 0, 'require-privilege-separation': 1 }, undefined],
])('under the token policy %j, the token lasts %s days', (policy, days) => {
  const { calls, stderr } = paste(pveSetupScript([]), { pve: '9.3.1', options: { 'token-policy': policy } });
  const [, end] = /token add .* --expire (\d+) /.exec(calls.join('\n')) ?? [];
  const now = Number(spawnSync('date', ['+%s']).stdout);
  expect(end && Math.round((Number(end) - now) / 86_400)).toBe(days);
  expect(/^The new token expires on /m.test(stderr)).toBe(days !== undefined);
});
