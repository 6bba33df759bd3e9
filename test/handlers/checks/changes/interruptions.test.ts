import { expect, test } from 'vitest';
import { interruptedBy } from '../../../../handlers/checks/changes/interruptions.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import { reboot, removeJob, start, stop } from '../sample-changes.ts';

test('a change of a guest interrupts no node, and one of a job interrupts nothing', () => {
  const changes = [start(), stop(), reboot({ node: 'ovh2' }), removeJob()];
  const context = { guest: (vmid: number) => ({ vmid }) } as unknown as CheckContext;
  expect(interruptedBy(changes, context)).toEqual({ guests: [{ vmid: 103 }], nodes: ['ovh2'] });
});
