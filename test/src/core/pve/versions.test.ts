import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../../adapters/simulator/index.ts';
import { describeUntriedPve, whyPveIsTooOld } from '../../../../src/core/pve/versions.ts';

function version(text: string) {
  const [major = 0, minor = 0] = text.split('.').map(Number);
  return { major, minor, text };
}

test.each(['8.4.21', '9.2.11', '9.3.1', `${DEFAULT_PVE}.0`])('Proxmox VE %s is not called untried', (text) => {
  expect(describeUntriedPve(version(text))).toBeUndefined();
});

test.each(['8.3.5', '9.0.3', '9.4.0', '10.3.1'])('Proxmox VE %s is untried, but not refused', (text) => {
  expect(describeUntriedPve(version(text))).toContain(`${text} is untried`);
  expect(whyPveIsTooOld(version(text))).toBeUndefined();
});

test('Proxmox VE 7 is refused, and a version that could not be read is not', () => {
  expect(whyPveIsTooOld(version('7.4.3'))).toContain('8 or newer');
  expect(whyPveIsTooOld({ major: 0, minor: 0, text: 'unknown' })).toBeUndefined();
});
